/// The settings of services. Compose files and commands are converted to these before the managers check them. See `Label` for labels.
extension SettingTable {
    /// The members of a service, by `memberNames`. Those of a type that is not listed have the rights of the member that holds it.
    package static let members = SettingTable([
        """
        ServiceSpec.labels ServiceSpec.taskTemplate ServiceSpec.updateConfig ServiceSpec.rollbackConfig
        ServiceSpec.endpointSpec EndpointSpec.mode TaskSpec.containerSpec TaskSpec.restartPolicy
        TaskSpec.placement TaskSpec.forceUpdate TaskSpec.runtime
        """: .harmless,
        "ServiceSpec.name TaskSpec.resources": .init(.claims),
        "ServiceSpec.mode EndpointSpec.ports": .init(.claims, preview: .adapt),
        "ServiceSpec.networks TaskSpec.networks": .init(.reachesNode, .namesObject, preview: .adapt),
        "TaskSpec.logDriver": .init(.reachesNode),
        // Only tasks have it.
        "TaskSpec.checks": .init(.runsCommand, preview: .refuse),
        // No service can have it.
        "TaskSpec.attachment": .init(.namesObject, preview: .refuse),
        // Each member of a container counts as a command, because it can change what the program does.
        """
        ContainerSpec.command ContainerSpec.args ContainerSpec.hostname ContainerSpec.dir ContainerSpec.user
        ContainerSpec.groups ContainerSpec.tty ContainerSpec.openStdin ContainerSpec.readOnly
        ContainerSpec.stopSignal ContainerSpec.stopGracePeriod ContainerSpec.healthcheck ContainerSpec.hosts
        ContainerSpec.dnsConfig ContainerSpec.initProcess ContainerSpec.sysctls ContainerSpec.capabilityDrop
        ContainerSpec.ulimits
        """: .init(.runsCommand),
        "ContainerSpec.labels ContainerSpec.env": .init(.runsCommand, .claims, preview: .adapt),
        """
        ContainerSpec.image ContainerSpec.secrets ContainerSpec.configs
        """: .init(.runsCommand, .namesObject, preview: .adapt),
        """
        ContainerSpec.capabilityAdd ContainerSpec.privileges ContainerSpec.outOfMemoryScore
        ContainerSpec.hostOptions ContainerSpec.postStart ContainerSpec.preStop
        """: .init(.runsCommand, .reachesNode),
        "ContainerSpec.mounts": .init(.runsCommand, .reachesNode, .namesObject, preview: .adapt),
        """
        HostOptions.memorySwap HostOptions.memoryReservation HostOptions.memorySwappiness
        HostOptions.sharedMemoryBytes HostOptions.cpuShares HostOptions.cpuPeriod HostOptions.cpuQuota
        HostOptions.cpus HostOptions.memoryNodes HostOptions.blockWeight HostOptions.blockWeightDevices
        HostOptions.blockReadBytes HostOptions.blockWriteBytes HostOptions.blockReadOperations
        HostOptions.blockWriteOperations HostOptions.hasInit
        """: .harmless,
        """
        HostOptions.disablesOutOfMemoryKiller HostOptions.outOfMemoryScore HostOptions.cpuRealtimePeriod
        HostOptions.cpuRealtimeRuntime HostOptions.deviceRequests HostOptions.cgroupNamespace
        HostOptions.userNamespace HostOptions.securityOptions HostOptions.maskedPaths HostOptions.readOnlyPaths
        HostOptions.cgroupParent HostOptions.runtime HostOptions.annotations
        """: .init(.reachesNode),
        // These reach the processes and disks of other stacks.
        """
        HostOptions.isPrivileged HostOptions.devices HostOptions.deviceRules HostOptions.ipcMode
        HostOptions.pidMode HostOptions.utsMode
        """: .init(.reachesNode, .namesObject, preview: .refuse),
        // No container can have them.
        """
        HostOptions.storageOptions HostOptions.isolation HostOptions.kernelMemory HostOptions.kernelTCPMemory
        HostOptions.ioMaximumOperations HostOptions.ioMaximumBandwidth
        """: .init(.reachesNode, preview: .refuse),
    ])

    /// The options below `martlet.route` and `martlet.routes.NAME`.
    package static let routeOptions = SettingTable([
        """
        tls protocol strip-path sticky redirect hsts header.* request-header.* allow rate-limit body-limit
        compress maintenance timeout canary-share canary-header canary-cookie
        login login-exempt forward-auth-headers proxy-protocol
        """: .harmless,
        "auth forward-auth error-page maintenance-page": .init(.namesObject),
        "certificate": .init(.namesObject, preview: .drop),
        "redirect-from": .init(.claims, preview: .drop),
    ])

    /// The settings of Traefik's routers, and its middlewares, in lower case. A router with any other one is not served.
    package static let traefikSettings = SettingTable([
        "router.rule": .init(.claims, preview: .drop),
        """
        router.rulesyntax router.entrypoints router.service router.middlewares router.priority router.tls
        router.tls.certresolver router.tls.passthrough router.tls.domains* router.observability.*
        middleware.redirectscheme middleware.redirectregex middleware.stripprefix middleware.headers
        middleware.basicauth middleware.ipallowlist middleware.ipwhitelist middleware.ratelimit
        middleware.buffering middleware.compress middleware.forwardauth middleware.replacepathregex
        middleware.replacepath middleware.addprefix middleware.stripprefixregex
        """: .init(preview: .drop),
    ])
}
