services:
  db: {image: probe, container_name: linked-database}
  app: {image: probe, links: [db]}
  other: {image: probe}
