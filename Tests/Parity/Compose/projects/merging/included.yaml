services:
  included: {image: probe, volumes: ["./part:/part"]}
