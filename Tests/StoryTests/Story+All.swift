extension Story {
    /// The stories of `make test`. The head of each script says what it shows.
    static let all = [
        Story("anywhere", seconds: 25, needs: "docker", "python3"),
        Story("api-tls", seconds: 20, needs: "docker", "openssl", "python3"),
        Story("at-rest", seconds: 30, needs: "docker", "openssl", "python3"),
        Story("build-images", seconds: 15, needs: "docker"),
        Story("catalog", seconds: 20, needs: "dig", "busybox", "docker"),
        Story("certificates", seconds: 75, needs: "cc", "openssl"),
        Story("churn", seconds: 15),
        Story("clients", seconds: 35, needs: "docker", "docker-compose"),
        Story("clocks", seconds: 25, needs: "cc"),
        Story("containers", seconds: 5, needs: "docker"),
        Story("daemon-crash", seconds: 50),
        Story("demo", seconds: 25, script: "deploy/demo/run", cleanup: "deploy/demo/down"),
        Story("devices", seconds: 5, needs: "docker"),
        Story("docker-cli", seconds: 20, needs: "docker"),
        Story("earlier-data", seconds: 30, needs: "cc", fitsProcessor: isX86),
        Story("encryption", seconds: 25, needs: "wg", "wireguard-go", "tcpdump"),
        Story("failures", seconds: 25),
        Story("full-disk", seconds: 40),
        Story("health", seconds: 20, needs: "docker"),
        Story("host-network", seconds: 25, needs: "busybox"),
        Story("hostile", seconds: 50, needs: "python3", "openssl"),
        Story("images", seconds: 40, needs: "docker"),
        Story("interaction", seconds: 30, needs: "docker", "python3"),
        Story("key-value", seconds: 60),
        Story("leases", seconds: 10),
        Story("logs", seconds: 25),
        Story("managers-crash", seconds: 25),
        Story("missing-state", seconds: 5),
        Story("moves", seconds: 80),
        Story("no-trace", seconds: 15),
        Story("node-networks", seconds: 15, needs: "docker", "curl"),
        Story("options", seconds: 5, needs: "docker"),
        Story("partition", seconds: 90),
        Story("placement", seconds: 15, needs: "docker"),
        Story("power-loss", seconds: 15, needs: "strace", "python3"),
        Story("pushes", seconds: 10, needs: "docker"),
        Story("recovery", seconds: 50),
        Story("registry", seconds: 15, needs: "docker", "docker-registry", "python3", "openssl"),
        Story("requests", seconds: 65, needs: "python3"),
        Story("restarts", seconds: 15, needs: "docker"),
        Story("roles", seconds: 40, needs: "docker", "openssl"),
        Story("root-rotation", seconds: 50, needs: "openssl"),
        Story("scaling", seconds: 35),
        Story("secrets", seconds: 10, needs: "docker", "python3"),
        Story("service-volumes", seconds: 45, needs: "docker"),
        Story("stacks", seconds: 30, needs: "docker", "curl"),
        Story("traffic", seconds: 15, needs: "tcpdump"),
        Story("updates", seconds: 70, needs: "docker"),
        Story("volumes", seconds: 10, needs: "docker"),
    ]

    /// The program in the recorded image of `earlier-data` is for x86_64.
    #if arch(x86_64)
        private static let isX86 = true
    #else
        private static let isX86 = false
    #endif
}
