# Three servers, a client and a service that the client looks after:
#
#     docker compose -f deploy/docker/compose.yaml up --build
#
# The web UI is at http://127.0.0.1:8500/ui/.
name: proconsul

x-server: &server
  image: proconsul:local
  pull_policy: never
  restart: unless-stopped
  networks: [cluster]
  command:
    - agent
    - -server
    - -ui
    - -bootstrap-expect=3
    - -data-dir=/var/lib/proconsul
    - -client=0.0.0.0
    - -retry-join=server-1
    - -retry-join=server-2
    - -retry-join=server-3

services:
  server-1:
    <<: *server
    # Only this service builds the image: concurrent builds of one tag can fail.
    build:
      context: ../..
      dockerfile: deploy/docker/Dockerfile
    hostname: server-1
    volumes: ["server-1:/var/lib/proconsul"]

  server-2:
    <<: *server
    hostname: server-2
    volumes: ["server-2:/var/lib/proconsul"]

  server-3:
    <<: *server
    hostname: server-3
    volumes: ["server-3:/var/lib/proconsul"]

  client:
    image: proconsul:local
    pull_policy: never
    hostname: client
    restart: unless-stopped
    depends_on: [server-1, server-2, server-3]
    networks: [cluster]
    # Only this machine reaches them.
    ports:
      - "127.0.0.1:8500:8500"
      - "127.0.0.1:8600:8600/udp"
    volumes: ["client:/var/lib/proconsul"]
    configs:
      - source: web
        target: /etc/proconsul.d/web.json
    command:
      - agent
      - -ui
      - -data-dir=/var/lib/proconsul
      - -config-dir=/etc/proconsul.d
      - -client=0.0.0.0
      - -retry-join=server-1
      - -retry-join=server-2
      - -retry-join=server-3

  web:
    image: nginx:1.31-alpine
    restart: unless-stopped
    networks: [cluster]

configs:
  web:
    content: |
      {
        "service": {
          "name": "web",
          "address": "web",
          "port": 80,
          "check": { "http": "http://web/", "interval": "5s" }
        }
      }

networks:
  cluster:

volumes:
  server-1:
  server-2:
  server-3:
  client:
