services:
  app:
    image: probe
    tmpfs: [/tmp, "/run:size=8m,mode=0750,uid=1000,exec"]
    volumes: [{type: tmpfs, target: /cache, tmpfs: {size: 4m}}]
