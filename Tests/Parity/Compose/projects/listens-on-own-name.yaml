x-probe: {on_hostname: [web, direct]}
services:
  web: {image: probe, ports: ["8130:3000"]}
  direct: {image: probe, ports: [{target: 3000, published: 8131, mode: host}]}
  broker: {image: probe, healthcheck: {test: ready}}
