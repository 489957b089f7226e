x-probe: {again: {UNUSED: "1"}}
services:
  app: {image: probe, pull_policy: always}
