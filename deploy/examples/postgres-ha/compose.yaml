name: postgres

services:
  db:
    build: ./image
    # The Consul API listens on the loopback address of each node.
    network_mode: host
    environment:
      PATRONI_NAME: "{{.Node.Hostname}}"
    secrets: [app_password, superuser_password, replication_password, patroni_password, consul_token]
    volumes:
      - data:/var/lib/postgresql
    shm_size: 256m
    stop_grace_period: 1m
    healthcheck:
      # PostgreSQL runs, in any role. A new member first copies the whole database, and an unhealthy one is restarted, so both limits are long.
      test: ["CMD", "curl", "-fsS", "-o", "/dev/null", "http://127.0.0.1:8008/health"]
      interval: 10s
      timeout: 10s
      retries: 30
      start_period: 6h
    deploy:
      # One member on each node with the label, and each has its own volume there.
      mode: global
      placement:
        constraints: [node.labels.postgres==true]
      restart_policy:
        # Longer than the primary's lock. Otherwise a killed primary keeps it, and applications wait for its crash recovery.
        delay: 25s
      update_config:
        parallelism: 1
        # Time for the primary to choose a synchronous standby before the next member stops.
        delay: 15s

volumes:
  data:

secrets:
  app_password:
    file: ./app_password.txt
  superuser_password:
    file: ./superuser_password.txt
  replication_password:
    file: ./replication_password.txt
  patroni_password:
    file: ./patroni_password.txt
  consul_token:
    file: ./consul_token.txt
