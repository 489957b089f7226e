FROM debian:12-slim
# Patroni creates the database, so the package must not.
RUN mkdir -p /etc/postgresql-common \
    && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.conf \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends postgresql-15 patroni python3-consul curl jq \
    && rm -rf /var/lib/apt/lists/* \
    && install -d -o postgres -g postgres /run/postgresql
COPY --chmod=755 with-secrets create-app /usr/local/bin/
COPY patroni.yml /etc/patroni.yml
ENV LANG=C.UTF-8 PATRONICTL_CONFIG_FILE=/etc/patroni.yml
USER postgres
ENTRYPOINT ["with-secrets"]
CMD ["patroni", "/etc/patroni.yml"]
