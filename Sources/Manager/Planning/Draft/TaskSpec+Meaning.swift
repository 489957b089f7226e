import DockerAPI
package import Model
import Platform

extension TaskSpec {
    /// Whether tasks of both specs are the same: clients write what is absent as nil, as zero, as an empty list or
    /// as the default that they were shown.
    package func means(_ other: TaskSpec) -> Bool {
        (self == other || plain == other.plain)
            && (containerSpec?.words ?? []).elementsEqual(other.containerSpec?.words ?? []) { $0.hasSameBytes(as: $1) }
    }

    /// The spec without values that say the same as an absent field.
    private var plain: TaskSpec {
        var spec = self
        spec.containerSpec = containerSpec?.plain
        spec.forceUpdate = forceUpdate.unless(0)
        spec.runtime = runtime.unless("container").orAbsent
        spec.networks = networks.orAbsent
        spec.resources?.limits = resources?.limits?.plain
        spec.resources?.reservations = resources?.reservations?.plain
        spec.resources = spec.resources.unless(ResourceRequirements())
        spec.restartPolicy?.condition = restartPolicy?.condition.unless(.any)
        spec.restartPolicy?.delay = restartPolicy?.delay.unless(RestartPolicy.usualDelay.inNanoseconds)
        spec.restartPolicy?.maxAttempts = restartPolicy?.maxAttempts.unless(0)
        spec.restartPolicy?.window = restartPolicy?.window.unless(0)
        spec.restartPolicy = spec.restartPolicy.unless(RestartPolicy())
        spec.placement?.constraints = placement?.constraints.orAbsent
        spec.placement?.preferences = placement?.preferences.orAbsent
        spec.placement?.maxReplicas = placement?.maxReplicas.unless(0)
        spec.placement?.platforms = placement?.platforms.orAbsent
        spec.placement = spec.placement.unless(Placement())
        spec.logDriver?.name = logDriver?.name.unless("json-file").orAbsent
        spec.logDriver?.options = logDriver?.options.orAbsent
        spec.logDriver = spec.logDriver.unless(LogDriver(name: nil))
        return spec
    }
}

extension Resources {
    fileprivate var plain: Resources? {
        Optional(
            Resources(
                nanoCPUs: nanoCPUs.unless(0), memoryBytes: memoryBytes.unless(0), pids: pids.unless(0),
                genericResources: genericResources.orAbsent)
        ).unless(Resources())
    }
}

extension Privileges {
    fileprivate var plain: Privileges? {
        var privileges = self
        privileges.forbidsNewPrivileges = forbidsNewPrivileges.unless(false)
        if (seccomp?.mode ?? .default) == .default { privileges.seccomp = nil }
        if (appArmor?.mode ?? .default) == .default { privileges.appArmor = nil }
        return Optional(privileges).unless(Privileges())
    }
}

extension ContainerSpec {
    /// Texts that programs read. `==` takes composed and decomposed letters for equal, and programs do not.
    fileprivate var words: [String] {
        var words: [String] = [command, args, env].flatMap { $0 ?? [] }
        words += [dir, user, hostname].map { $0 ?? "" }
        for mount in mounts ?? [] { words += [mount.source ?? "", mount.target] }
        for hook in (postStart ?? []) + (preStop ?? []) { words += hook.command + (hook.environment ?? []) }
        return words
            + (labels ?? [:]).sorted { $0.key < $1.key }.flatMap { [$0.key, $0.value] }
    }

    fileprivate var plain: ContainerSpec {
        var spec = self
        // The digest is the image, whatever name it has.
        spec.image = PinnedImage(image).digest ?? image
        spec.labels = labels.orAbsent
        spec.command = command.orAbsent
        spec.args = args.orAbsent
        spec.hostname = hostname.orAbsent
        spec.env = env.orAbsent
        spec.dir = dir.orAbsent
        spec.user = user.orAbsent
        spec.groups = groups.orAbsent
        spec.tty = tty.unless(false)
        spec.openStdin = openStdin.unless(false)
        spec.readOnly = readOnly.unless(false)
        spec.mounts = mounts.orAbsent
        spec.stopSignal = stopSignal.orAbsent
        spec.stopGracePeriod = stopGracePeriod.unless(Defaults.stopGrace.inNanoseconds)
        spec.healthcheck?.test = healthcheck?.test.orAbsent
        spec.healthcheck?.interval = healthcheck?.interval.unless(0)
        spec.healthcheck?.timeout = healthcheck?.timeout.unless(0)
        spec.healthcheck?.startPeriod = healthcheck?.startPeriod.unless(0)
        spec.healthcheck?.startInterval = healthcheck?.startInterval.unless(0)
        spec.healthcheck?.retries = healthcheck?.retries.unless(0)
        spec.healthcheck = spec.healthcheck.unless(HealthCheck())
        spec.hosts = hosts.orAbsent
        spec.dnsConfig?.nameservers = dnsConfig?.nameservers.orAbsent
        spec.dnsConfig?.search = dnsConfig?.search.orAbsent
        spec.dnsConfig?.options = dnsConfig?.options.orAbsent
        spec.dnsConfig = spec.dnsConfig.unless(DNSConfig())
        spec.secrets = secrets.orAbsent
        spec.configs = configs.orAbsent
        spec.initProcess = initProcess.unless(false)
        spec.sysctls = sysctls.orAbsent
        spec.capabilityAdd = capabilityAdd.orAbsent
        spec.capabilityDrop = capabilityDrop.orAbsent
        spec.ulimits = ulimits.orAbsent
        spec.privileges = privileges?.plain
        spec.outOfMemoryScore = outOfMemoryScore.unless(0)
        spec.hostOptions = hostOptions.unless(HostOptions())
        spec.postStart = postStart.orAbsent
        spec.preStop = preStop.orAbsent
        return spec
    }
}

extension Optional where Wrapped: Equatable {
    fileprivate func unless(_ value: Wrapped) -> Wrapped? { self == value ? nil : self }
}

extension Optional where Wrapped: Collection {
    fileprivate var orAbsent: Wrapped? { self?.isEmpty == true ? nil : self }
}

extension Duration {
    package var inNanoseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds &* 1_000_000_000 &+ attoseconds / 1_000_000_000
    }
}
