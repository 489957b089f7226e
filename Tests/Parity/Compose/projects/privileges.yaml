services:
  least: {image: probe, cap_drop: [ALL], cap_add: [CHOWN], read_only: true, security_opt: ["no-new-privileges:true"]}
  most: {image: probe, privileged: true}
  tunnel:
    image: probe
    cap_add: [NET_ADMIN]
    devices: [/dev/net/tun]
    security_opt: ["seccomp:unconfined"]
    sysctls: {net.ipv4.conf.all.src_valid_mark: 1, net.core.somaxconn: 777}
