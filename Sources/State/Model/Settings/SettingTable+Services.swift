import Platform

/// The settings of services. Compose files and commands are converted to these before the managers check them.
extension SettingTable {
    /// The labels of services and of their containers that Martlet reads. All others are harmless.
    package static let labels = SettingTable([
        """
        martlet.schedule martlet.schedule.timezone martlet.schedule.overlap martlet.schedule.deadline
        martlet.update.canary martlet.update.strategy martlet.update.keep martlet.update.max-errors
        martlet.update.share-volumes martlet.init.order martlet.init.once martlet.placement.lost-node
        martlet.backup martlet.backup.exclude martlet.backup.pause martlet.stopped martlet.allow.mode
        martlet.job.timeout martlet.update.check martlet.traefik.redirect martlet.placement.rebalance
        martlet.image.window martlet.image.timezone martlet.alert.* martlet.sleep martlet.data.replicated
        martlet.ports.spread
        """: .harmless,
        "martlet.backup.command martlet.backup.check martlet.backup.load": .init(.runsCommand),
        // The commands of `clusterctl app` run these, or deploy what they say.
        "martlet.action.*": .init(.runsCommand, preview: .drop),
        // It names the variables that a run may be given.
        "martlet.job.parameters": .init(.runsCommand),
        // The node runs these checks and the handover in the containers.
        "martlet.ready martlet.ready.* martlet.leader martlet.leader.*": .init(.runsCommand),
        // It gives the containers a credential. The tokens of a preview have another subject.
        "martlet.identity": .init(.runsCommand),
        // The node requests this page from the containers.
        "martlet.scale.metric": .init(.runsCommand, preview: .drop),
        // Prometheus requests this page from the containers.
        "martlet.metrics.port martlet.metrics.path": .init(.runsCommand, preview: .drop),
        "martlet.backup.timeout": .init(.claims, preview: .drop),
        "martlet.backup.exclude-keys": .harmless,
        """
        martlet.discovery.max-keys martlet.discovery.max-size martlet.discovery.max-sessions
        martlet.discovery.max-requests
        """: .init(.claims, preview: .drop),
        "martlet.image.update martlet.image.rollback martlet.image.group": .init(.runsCommand, preview: .drop),
        """
        martlet.priority martlet.ports.local martlet.ports.addresses
        martlet.scale.min martlet.scale.max martlet.scale.cpu
        martlet.scale.memory martlet.scale.metric.target martlet.scale.requests martlet.scale.schedule
        martlet.scale.schedule.timezone martlet.scale.cooldown
        """: .init(.claims, preview: .drop),
        // A preview has its own prefix, and gets none of the grants.
        "martlet.discovery": .init(.runsCommand),
        """
        martlet.discovery.keys.read martlet.discovery.keys.write
        martlet.discovery.services.read martlet.discovery.services.write
        """: .init(.runsCommand, .namesObject, preview: .drop),
        "martlet.userns martlet.runtime": .init(.reachesNode),
        "martlet.csi.plugin martlet.csi.type": .init(.reachesNode, .claims, preview: .refuse),
        """
        martlet.group martlet.init martlet.placement.with martlet.placement.apart
        """: .init(.namesObject, preview: .adapt),
        // A preview has its own networks, so these give it no access to others.
        "martlet.allow.from martlet.allow.to martlet.deny.stack": .init(.namesObject),
        "martlet.command martlet.command.service": .init(.namesObject, preview: .drop),
        // See `routeOptions`.
        "martlet.route martlet.route.* martlet.routes.*": .init(.claims, preview: .adapt),
        // See `traefikSettings`. The others choose names in the catalog.
        "traefik.* martlet.traefik.entrypoint.* SERVICE_*": .init(.claims, preview: .drop),
        // `stack deploy` writes the rest itself.
        "com.docker.stack.namespace": .init(.namesObject, .claims),
        "com.docker.stack.image martlet.pre-start martlet.stack.*": .harmless,
        "martlet.stack.container-name": .init(preview: .drop),
        "martlet.stack.volume-group martlet.stack.volume-constraints": .init(.namesObject, preview: .drop),
    ])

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

    /// Whether Martlet, or a program that it replaces, may read a label of this name.
    package static func isReserved(label: String) -> Bool {
        label.hasPrefix(bytes: "martlet.") || labels[label] != nil
    }
}
