/// The options of `run` and `create`, as docker names them. `ContainerArguments` makes a request of them.
enum ContainerOptions {
    static let all = general + files + networks + limits + isolation + life

    private static let general: [Syntax.Option] = [
        .value("name", "NAME", "Container name"),
        .flag("interactive", short: "i", "Keep standard input open"),
        .flag("tty", short: "t", "Allocate a terminal (TTY)"),
        .repeated("attach", short: "a", "STREAM", "Attach only these streams: stdin, stdout or stderr"),
        .value("detach-keys", "KEYS", "Keys that detach from the terminal (default ctrl-p,ctrl-q)"),
        .repeated("env", short: "e", "KEY[=VALUE]", "Environment variable. Without VALUE it is taken from this shell"),
        .repeated("env-file", "FILE", "Read environment variables from a file"),
        .value("workdir", short: "w", "PATH", "Working directory in the container"),
        .value("user", short: "u", "USER[:GROUP]", "User to run as, by name or ID"),
        .repeated("group-add", "GROUP", "Additional group"),
        .value("entrypoint", "COMMAND", "Replace the entrypoint of the image"),
        .value("hostname", "NAME", "Host name of the container"),
        .value("domainname", "NAME", "NIS domain name of the container"),
        .repeated("label", short: "l", "KEY[=VALUE]", "Container label"),
        .repeated("label-file", "FILE", "Read labels from a file"),
        .repeated("annotation", "KEY=VALUE", "Annotation for the OCI runtime"),
        .value("cidfile", "FILE", "Write the container ID to a file"),
        .value("platform", "PLATFORM", "Platform of the image"),
        .value("pull", "WHEN", "Pull the image: missing, always or never (default missing)"),
    ]

    private static let files: [Syntax.Option] = [
        .repeated("volume", short: "v", "VOLUME", "Mount: /HOST:/CONTAINER[:OPTIONS], NAME:/CONTAINER or /CONTAINER"),
        .repeated("mount", "MOUNT", "Mount: type=bind|volume|tmpfs,source=...,target=...,readonly"),
        .repeated("tmpfs", "PATH[:OPTIONS]", "Mount a tmpfs"),
        .repeated("volumes-from", "CONTAINER", "Mount the volumes of another container"),
        .value("volume-driver", "DRIVER", "Driver of new volumes"),
        .flag("read-only", "Mount the root file system read-only"),
        .repeated("storage-opt", "KEY=VALUE", "Storage driver option"),
    ]

    private static let networks: [Syntax.Option] = [
        .repeated(
            "network", "NETWORK", "Network: NAME, bridge, host, none, container:NAME or name=NAME,alias=ALIAS,ip=IP"),
        .repeated("network-alias", "NAME", "Alias on the network"),
        .value("ip", "IP", "IPv4 address on the network"),
        .value("ip6", "IP", "IPv6 address on the network"),
        .repeated("link-local-ip", "IP", "Link-local address on the network"),
        .value("mac-address", "MAC", "MAC address"),
        .repeated("publish", short: "p", "PORTS", "Port to publish: [IP:][HOST:]CONTAINER[/udp], also ranges"),
        .flag("publish-all", short: "P", "Publish all exposed ports on free ports"),
        .repeated("expose", "PORTS", "Port or range to expose"),
        .repeated("link", "CONTAINER[:ALIAS]", "Add a name for another container"),
        .repeated("add-host", "NAME:IP", "Entry to add to /etc/hosts"),
        .repeated("dns", "IP", "DNS server"),
        .repeated("dns-search", "DOMAIN", "DNS search domain"),
        .repeated("dns-option", "OPTION", "DNS option, such as ndots:2"),
    ]

    /// `update` has most of them too.
    static let limits: [Syntax.Option] = [
        .value("memory", short: "m", "BYTES", "Memory limit, such as 512M"),
        .value("memory-swap", "BYTES", "Limit of memory and swap together, -1 for unlimited swap"),
        .value("memory-reservation", "BYTES", "Memory reservation, a soft limit for when the host is low on memory"),
        .value("cpus", "CPUS", "CPU limit, such as 0.5"),
        .value("cpu-shares", short: "c", "N", "Relative CPU weight (default 1024)"),
        .value("cpu-period", "MICROSECONDS", "Period of the CPU quota"),
        .value("cpu-quota", "MICROSECONDS", "CPU time in each period"),
        .value("cpuset-cpus", "CPUS", "CPUs that may be used, such as 0-2,4"),
        .value("cpuset-mems", "NODES", "Memory nodes that may be used"),
        .value("pids-limit", "N", "Maximum number of processes, -1 for no limit"),
        .value("blkio-weight", "N", "Relative disk weight, 10 to 1000"),
    ]

    private static let isolation: [Syntax.Option] = [
        .value("memory-swappiness", "N", "Tendency to swap, 0 to 100"),
        .flag("oom-kill-disable", "Disable the OOM killer for the container"),
        .value("oom-score-adj", "N", "OOM score adjustment, -1000 to 1000"),
        .repeated("device-read-bps", "DEVICE:BYTES", "Limit the read rate of a device, in bytes per second"),
        .repeated("device-write-bps", "DEVICE:BYTES", "Limit the write rate of a device, in bytes per second"),
        .repeated("device-read-iops", "DEVICE:N", "Limit the read rate of a device, in operations per second"),
        .repeated("device-write-iops", "DEVICE:N", "Limit the write rate of a device, in operations per second"),
        .repeated("ulimit", "NAME=SOFT[:HARD]", "Resource limit of processes, such as nofile=1024:4096"),
        .value("shm-size", "BYTES", "Size of /dev/shm (default 64M)"),
        .repeated("sysctl", "KEY=VALUE", "Kernel parameter of the container's namespaces"),
        .repeated("cap-add", "NAME", "Linux capability to add"),
        .repeated("cap-drop", "NAME", "Linux capability to drop"),
        .flag("privileged", "Give the container full privileges on the host"),
        .repeated("security-opt", "OPTION", "Security option, such as no-new-privileges or seccomp=FILE"),
        .repeated(
            "device", "HOST[:CONTAINER[:rwm]]", "Device of the host to add, or one by its CDI name: nvidia.com/gpu=0"),
        .repeated("gpus", "GPUS", "GPUs to add: a number, all, or device=ID,ID"),
        .repeated("device-cgroup-rule", "RULE", "Rule for devices, such as 'c 42:* rmw'"),
        .flag("init", "Run a small init process that reaps processes and forwards signals"),
        .value("ipc", "MODE", "IPC namespace: private, shareable, host or container:NAME"),
        .value("pid", "MODE", "PID namespace: host or container:NAME"),
        .value("uts", "MODE", "UTS namespace: host"),
        .value("userns", "MODE", "auto makes root in the container an unprivileged user of the host, host does not"),
        .value("cgroupns", "MODE", "Cgroup namespace: private or host"),
        .value("cgroup-parent", "PATH", "Parent cgroup"),
        .value("runtime", "NAME", "OCI runtime"),
    ]

    private static let life: [Syntax.Option] =
        [
            .flag("rm", "Remove the container when it exits"),
            .value("restart", "POLICY", "Restart policy: no, on-failure[:N], always or unless-stopped (default no)"),
            .value("stop-signal", "SIGNAL", "Signal that stops the container (default SIGTERM)"),
            .value("stop-timeout", "SECONDS", "Time between the stop signal and SIGKILL (default 10)"),
            .value("log-driver", "DRIVER", "Log driver (default json-file)"),
            .repeated("log-opt", "KEY=VALUE", "Log option, such as max-size=10m or max-file=3"),
        ] + HealthArguments.options
}
