/** The scenarios whose longest turn grows, each with the most steps that it may take per row of the larger size. */
export const stepsPerRowMax: Readonly<Record<string, number>> = {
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
