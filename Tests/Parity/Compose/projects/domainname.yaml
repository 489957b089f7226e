services:
  mail: {image: probe, hostname: mx, domainname: example.test}
