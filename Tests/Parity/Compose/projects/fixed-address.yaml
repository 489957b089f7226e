x-probe: {refused: ipv4_address}
services:
  web: {image: probe, networks: {default: {ipv4_address: 172.29.7.50}}}
  client: {image: probe, environment: {SERVER: 172.29.7.50}}
networks:
  default: {ipam: {config: [{subnet: 172.29.7.0/24}]}}
