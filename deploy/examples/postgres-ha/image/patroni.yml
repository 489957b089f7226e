# with-secrets adds the passwords, the token and the addresses. compose.yaml sets the member's name.
scope: postgres

consul:
  host: 127.0.0.1:8500
  # Provides the names primary.postgres.service.consul and replica.postgres.service.consul.
  register_service: true
  service_check_interval: 2s

restapi:
  listen: 0.0.0.0:8008

# Read only when the database is created. Later, use `patronictl edit-config`.
bootstrap:
  dcs:
    # A commit waits for a standby, also while there is none. Only that standby can be promoted.
    synchronous_mode: true
    synchronous_mode_strict: true
    # The primary's lock lasts 20 seconds, which is Patroni's minimum. Keep loop_wait + 2 * retry_timeout within it.
    ttl: 20
    loop_wait: 2
    retry_timeout: 9
    postgresql:
      # A former primary discards what it had not replicated, and follows the new one.
      use_pg_rewind: true
      parameters:
        # A member that has missed more than this needs `patronictl reinit`.
        wal_keep_size: 2GB
  initdb: [data-checksums, encoding: UTF8]
  post_bootstrap: create-app

postgresql:
  listen: 0.0.0.0:5432
  bin_dir: /usr/lib/postgresql/15/bin
  data_dir: /var/lib/postgresql/patroni
  pgpass: /run/postgresql/pgpass
  use_unix_socket: true
  basebackup: {checkpoint: fast}
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
  parameters:
    unix_socket_directories: /run/postgresql
  pg_hba:
    - local all postgres peer
    - host all all all scram-sha-256
    - host replication replicator all scram-sha-256
