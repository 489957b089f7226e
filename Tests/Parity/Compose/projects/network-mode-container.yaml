services:
  gate: {image: probe, container_name: tunnel}
  app: {image: probe, network_mode: "container:tunnel", depends_on: [gate]}
