services:
  db: {image: probe, hostname: postgres, expose: [5432]}
  app:
    image: probe
    links: ["db:store"]
    extra_hosts: ["printer:192.0.2.9", "host.docker.internal:host-gateway"]
    dns: 192.0.2.53
    dns_search: [example.test]
    dns_opt: ["attempts:3"]
