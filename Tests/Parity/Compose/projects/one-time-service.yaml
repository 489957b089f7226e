x-probe: {one_time: [setup, once]}
services:
  app: {image: probe, restart: "no"}
  setup: {image: probe, depends_on: [app]}
  once: {image: probe, restart: "no"}
