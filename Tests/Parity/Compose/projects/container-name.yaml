x-probe: {by_name: [db]}
services:
  db: {image: probe, container_name: shop-database}
  app: {image: probe}
