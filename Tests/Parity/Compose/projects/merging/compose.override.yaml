services:
  base: {environment: {A: "3"}, cap_add: [SYS_NICE], command: second}
