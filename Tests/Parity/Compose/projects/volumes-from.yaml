services:
  db: {image: probe, container_name: database, volumes: ["data:/data", "./dumps:/dumps"]}
  saver: {image: probe, volumes_from: [db]}
  tool: {image: probe, volumes_from: ["container:database"], depends_on: [db]}
volumes: {data: }
