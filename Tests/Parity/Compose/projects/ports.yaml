services:
  app:
    image: probe
    ports:
      - 8120:80
      - 8120:80/udp
      - 127.0.0.1:8121:81
      - 8122-8123:82-83
      - "84"
      - {target: 85, published: 8125, mode: host}
