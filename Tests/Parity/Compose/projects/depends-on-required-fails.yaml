x-probe: {fails: [seed]}
services:
  seed: {image: probe, restart: "no"}
  app:
    image: probe
    depends_on:
      seed: {condition: service_completed_successfully, required: false}
