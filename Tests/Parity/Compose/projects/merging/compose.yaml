include: [included.yaml]
x-common: &common {image: probe, restart: always}
services:
  base: {<<: *common, environment: [A=1, B=1], cap_add: [NET_ADMIN], command: first}
  derived: {extends: base, environment: {B: "2"}}
