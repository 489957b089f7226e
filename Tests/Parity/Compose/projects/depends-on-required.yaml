services:
  cache: {image: probe, profiles: [more]}
  app:
    image: probe
    depends_on:
      cache: {condition: service_started, required: false}
