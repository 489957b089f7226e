x-probe: {refused: macvlan}
services:
  app: {image: probe}
networks:
  default: {driver: macvlan, driver_opts: {parent: eth0}, ipam: {config: [{subnet: 192.0.2.0/24}]}}
