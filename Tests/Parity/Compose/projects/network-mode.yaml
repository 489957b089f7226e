services:
  host: {image: probe, network_mode: host, pid: host, ipc: host}
  none: {image: probe, network_mode: none}
