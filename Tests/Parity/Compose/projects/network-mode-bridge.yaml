services:
  alone: {image: probe, network_mode: bridge, ports: ["8135:80"]}
  other: {image: probe}
