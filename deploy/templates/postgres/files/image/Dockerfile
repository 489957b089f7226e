FROM postgres:17-trixie
# The base image also lists PostgreSQL's own repository, whose Patroni and pgBackRest change with each of their versions.
# The package openssh-server generates host keys, which must not be part of an image.
RUN rm -f /etc/apt/sources.list.d/pgdg.list && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        patroni python3-consul python3-cryptography pgbackrest openssh-server ca-certificates \
    && rm -rf /var/lib/apt/lists/* /etc/ssh/ssh_host_*
COPY member *.py /usr/local/lib/member/
RUN chmod 755 /usr/local/lib/member/member && ln -s ../lib/member/member /usr/local/bin/member
COPY --chmod=755 import-database /usr/local/bin/
ENV PATH=/usr/local/bin:/usr/lib/postgresql/17/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    PGDATA=/var/lib/postgresql/data/pg \
    PATRONICTL_CONFIG_FILE=/run/postgresql/patroni.yml
USER postgres
ENTRYPOINT ["member"]
CMD ["run"]
