services:
  short:
    image: probe
    mem_limit: 64m
    memswap_limit: 96m
    mem_reservation: 32m
    cpus: 0.5
    cpu_shares: 512
    cpuset: "0"
    pids_limit: 50
    shm_size: 16m
    oom_score_adj: 300
    ulimits: {nproc: 4000, nofile: {soft: 1000, hard: 2000}}
  deploy:
    image: probe
    deploy: {resources: {limits: {cpus: "0.25", memory: 48M, pids: 40}, reservations: {memory: 16M}}}
