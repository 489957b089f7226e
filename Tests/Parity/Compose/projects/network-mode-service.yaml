services:
  gate: {image: probe, ports: ["8140:80"]}
  app: {image: probe, network_mode: "service:gate", restart: always}
