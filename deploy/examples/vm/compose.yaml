name: vm

services:
  guest:
    build: ./image
    environment:
      ACCELERATORS: ${VM_ACCELERATORS:-kvm:tcg}
      CPUS: 1
      MEMORY: 256M
      DISK_SIZE: 256M
      TCP_PORTS: 80
    volumes:
      - disk:/disk
    # Allows /dev/kvm. With `devices`, the task would not start on a node that lacks it.
    device_cgroup_rules: ["c 10:232 rwm"]
    # The serial console.
    tty: true
    stdin_open: true
    stop_grace_period: 2m
    healthcheck:
      # Asks the guest's web server. A TCP check would not do: QEMU accepts connections before the guest has booted.
      test: ["CMD", "busybox", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1/"]
      interval: 10s
      timeout: 5s
      retries: 6
      start_period: 5m

volumes:
  disk:
