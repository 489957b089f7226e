services:
  db:
    build: ../files/image
    init: true
    environment:
      STACK: ${APP_NAME}
      MEMBERS: ${members}
      SETTINGS: ${settings}
      POSTGRES_PASSWORD: ${postgres_password}
      CLUSTER_SECRET: ${cluster_secret}
      ARCHIVE: ${archive}
      ARCHIVE_ID: ${archive_id}
      ARCHIVE_PASSPHRASE: ${archive_passphrase}
      ARCHIVE_S3_KEY: ${archive_s3_key}
      ARCHIVE_S3_SECRET: ${archive_s3_secret}
      ARCHIVE_S3_REGION: ${archive_s3_region}
      ARCHIVE_CA: ${archive_ca}
      ARCHIVE_SSH_KEY: ${archive_ssh_key}
      ARCHIVE_KNOWN_HOSTS: ${archive_known_hosts}
      RESTORE_STACK: ${RESTORE_STACK:-}
      RESTORE_ARCHIVE_ID: ${RESTORE_archive_id:-}
      RESTORE_TIME: ${RESTORE_TIME:-}
      RESTORE_ATTEMPT: ${RESTORE_ATTEMPT:-}
    # A node runs at most one member, so each member has its own volume.
    volumes:
      - data:/var/lib/postgresql/data
    # Holds the files with passwords, and stays writable when the disk is full.
    tmpfs:
      - /run/postgresql:mode=1777
    shm_size: 256m
    stop_grace_period: 1m
    # A primary that stops archives its last WAL.
    depends_on:
      archive: {condition: service_started, required: false}
    deploy:
      replicas: ${members}
      placement:
        max_replicas_per_node: 1
      resources:
        limits:
          memory: ${memory}
      labels:
        martlet.data.replicated: "true"
        martlet.discovery: "true"
        martlet.ready: http:8009/ready
        martlet.leader: http:8008/primary
        martlet.leader.interval: 500ms
        martlet.leader.handover: member handover
        martlet.report: member report
        martlet.backup.archived: /var/lib/postgresql/data
        martlet.backup.exclude-keys: patroni/,drill
        martlet.action.connect: member connect
        martlet.action.disconnect: member disconnect
        martlet.action.import: /usr/local/bin/import-database
        martlet.action.clone: /usr/local/bin/import-database
        martlet.action.restore: archive_id

  archive:
    profiles: [volume]
    build: ../files/image
    command: serve-archive
    init: true
    environment:
      CLUSTER_SECRET: ${cluster_secret}
    # The base image declares this path as a volume.
    volumes:
      - archive:/var/lib/postgresql/data
    tmpfs:
      - /run/postgresql:mode=1777
    stop_signal: SIGTERM
    deploy:
      labels:
        martlet.ready: tcp:2222
        martlet.ready.interval: 5s
        martlet.placement.apart: db:preferred
        # A restored stack reads the archive from this service.
        martlet.action.restore.network: "true"

volumes:
  data:
  archive:
