/** The scenarios whose longest turn grows, each with the most steps that it may take per row of the larger size. */
export const stepsPerRowMax: Readonly<Record<string, number>> = {
  // Copies the references to a whole table before its first pause.
  "GET catalog/nodes": 2,
  "GET catalog/services": 4,
  "GET namespaces/services": 4,
  "GET health/state/any": 4,
  "GET internal/ui/nodes": 8,
  "GET internal/ui/services": 12,
  "GET internal/ui/catalog-overview": 8,
  "GET stream?topic=checks:any": 3,
  "GET stream?topic=services": 12,
  "GET stream?topic=nodes": 9,
  "GET stream?topic=catalog": 5,
  // Joins the instances of one service, or those of one node, at once.
  "GET catalog/node/big": 4,
  "GET catalog/node-services/big": 6,
  "GET health/checks/web": 6,
  "GET health/node/big": 3,
  "GET explain/service/big/s000001": 3,
  "GET internal/ui/node/big": 4,
  // Follows a wildcard or a default to all services at once.
  "GET internal/ui/service-topology/web?kind=": 62,
  "GET catalog/gateway-services/gate": 28,
  "GET internal/ui/gateway-services-nodes/gate": 62,
  "GET internal/ui/gateway-intentions/gate": 26,
  "DELETE config/terminating-gateway/gate": 14,
  "GET exported-services": 17,
  // Filters, decodes or renders a whole table at once.
  "GET config/service-resolver": 8,
  "GET connect/intentions": 12,
  "GET connect/intentions/match?by=source&name=web": 13,
  "GET connect/intentions/check?source=web&destination=s000001": 4,
};
