import DockerAPI
import Model
import Platform
import RouteLabels

extension ServiceConversion {
    /// The container without its secrets, configs and share of the host.
    mutating func container(_ image: String) throws(ComposeError) -> ContainerSpec {
        let dropsEntrypoint = settings.rest["entrypoint"]?.list?.isEmpty == true
        let entrypoint = settings.list("entrypoint")
        // An entrypoint drops the image's command anyway.
        let command = entrypoint == nil ? words("command") : settings.list("command")
        var container = ContainerSpec(image: image, command: entrypoint, args: command, env: environment())
        for (label, value) in settings.rest["labels"]?.fields?.entries ?? []
        where label.hasPrefix(bytes: Label.namespace) && !RouteLabels.isLabel(label)
            && !ServiceSpec.isAdoptedLabel(label)
        {
            note("\(label) has no effect on containers. Move it to deploy.labels", "labels", at: value.place)
        }
        container.labels = try names.labels(settings.pairs("labels"))
        if dropsEntrypoint { container.labels?[ContainerSpec.noEntrypointLabel] = "true" }
        container.hostname = settings.text("hostname")
        container.dir = settings.text("working_dir")
        container.user = settings.text("user")
        container.groups = settings.list("group_add")
        container.tty = try settings.flag("tty")
        container.openStdin = try settings.flag("stdin_open")
        container.readOnly = try settings.flag("read_only")
        container.mounts = try mounts(labels: &container.labels)
        container.stopSignal = settings.text("stop_signal")
        container.stopGracePeriod = try settings.nanoseconds("stop_grace_period")
        container.healthcheck = try healthCheck()
        container.hosts = hosts()
        let dns = DNSConfig(
            nameservers: settings.list("dns"), search: settings.list("dns_search"), options: settings.list("dns_opt"))
        container.dnsConfig = dns == DNSConfig() ? nil : dns
        container.initProcess = try settings.flag("init")
        container.sysctls = try settings.pairs("sysctls")
        if let domain = settings.text("domainname"), !domain.isEmpty, settings.rest["uts"]?.text != "host" {
            container.sysctls = [ContainerSpec.domainNameSysctl: domain].merging(container.sysctls ?? [:]) { $1 }
        }
        container.capabilityAdd = settings.list("cap_add")
        container.capabilityDrop = settings.list("cap_drop")
        container.ulimits = try ulimits()
        container.outOfMemoryScore = try settings.integer("oom_score_adj", in: -1000...1000).map { Int($0) }
        container.postStart = try hooks("post_start")
        container.preStop = try hooks("pre_stop")
        return container
    }

    /// A command line; nil for that of the image.
    private mutating func words(_ key: String) -> [String]? {
        guard let setting = settings.take(key) else { return nil }
        let words = (setting.list ?? []).compactMap(\.text)
        guard words.isEmpty else { return words }
        note("an empty value does not override the value of the image", key, at: setting.place)
        return nil
    }

    private mutating func hooks(_ key: String) throws(ComposeError) -> [ContainerHook]? {
        var hooks: [ContainerHook] = []
        for (number, entry) in (settings.take(key)?.list ?? []).enumerated() {
            var taker = SettingTaker(entry, "\(settings.path).\(key)[\(number)]", at: entry.place)
            var hook = ContainerHook(taker.list("command") ?? [])
            guard !hook.command.isEmpty else { throw ComposeError("\(taker.path) needs a command", at: entry.place) }
            hook.user = taker.text("user")
            hook.isPrivileged = try taker.flag("privileged")
            hook.directory = taker.text("working_dir")
            hook.environment = Self.variables(taker.take("environment"))
            report(taker)
            hooks.append(hook)
        }
        return hooks.isEmpty ? nil : hooks
    }

    /// By name; a name without a value takes away what the image has.
    private mutating func environment() -> [String]? { Self.variables(settings.take("environment")) }

    private static func variables(_ setting: Setting?) -> [String]? {
        let entries = setting?.fields?.entries ?? []
        let words = entries.map { name, value in value.isNull ? name : "\(name)=\(value.text ?? "")" }
        return words.isEmpty ? nil : words.sorted()
    }

    private mutating func hosts() -> [String]? {
        var hosts: [String] = []
        for entry in settings.take("extra_hosts")?.list ?? [] {
            let (name, address) = (entry.text ?? "").cut(byte: "=")
            var target = String(address ?? "")
            if target.hasPrefix(bytes: "["), target.hasSuffix("]") { target = String(target.dropFirst().dropLast()) }
            guard target == "host-gateway" || IPv4Address(target) != nil || IPv6Address(target) != nil else {
                note("'\(target)' is not an address that all nodes know", "extra_hosts", at: entry.place)
                continue
            }
            hosts.append("\(target) \(name)")
        }
        return hosts.isEmpty ? nil : hosts
    }

    private mutating func healthCheck() throws(ComposeError) -> HealthCheck? {
        var taker = settings.below("healthcheck")
        guard !taker.isEmpty else { return nil }
        if try taker.flag("disable") == true { return HealthCheck.none }
        return HealthCheck(
            test: taker.list("test"), interval: try taker.nanoseconds("interval"),
            timeout: try taker.nanoseconds("timeout"), startPeriod: try taker.nanoseconds("start_period"),
            startInterval: try taker.nanoseconds("start_interval"),
            retries: try taker.integer("retries", in: 0...1_000_000).map { Int($0) })
    }

    private mutating func ulimits() throws(ComposeError) -> [Ulimit]? {
        var limits: [Ulimit] = []
        for (name, setting) in settings.take("ulimits")?.fields?.entries ?? [] {
            var taker = SettingTaker(setting, "\(settings.path).ulimits.\(name)", at: setting.place)
            let soft = try taker.integer("soft", in: -1...(.max))
            let hard = try taker.integer("hard", in: -1...(.max))
            guard let one = soft ?? hard else { continue }
            limits.append(Ulimit(name: name, soft: soft ?? one, hard: hard ?? one))
        }
        return limits.isEmpty ? nil : limits.sorted { $0.name < $1.name }
    }

    // MARK: Mounts

    private mutating func mounts(labels: inout [String: String]?) throws(ComposeError) -> [Mount]? {
        var mounts: [Mount] = []
        for entry in settings.take("volumes")?.list ?? [] {
            var taker = SettingTaker(entry, "\(settings.path).volumes", at: entry.place)
            mounts.append(try mount(&taker))
            report(taker)
        }
        for entry in settings.take("tmpfs")?.list ?? [] { mounts.append(try memory(entry, labels: &labels)) }
        return mounts.isEmpty ? nil : mounts
    }

    private mutating func mount(_ taker: inout SettingTaker) throws(ComposeError) -> Mount {
        let type = try taker.choice("type", of: ["bind", "volume", "tmpfs", "cluster", "npipe", "image"]) ?? "volume"
        var mount = Mount(
            type: Mount.Kind(rawValue: type), source: taker.text("source"), target: taker.text("target") ?? "",
            readOnly: try taker.flag("read_only"))
        // Only Docker on Macs has a use for it.
        _ = taker.take("consistency")
        switch type {
        case "bind":
            var bind = taker.below("bind")
            var options = Mount.BindOptions(propagation: bind.text("propagation"))
            options.createMountpoint = try bind.flag("create_host_path")
            if let recursive = try bind.choice("recursive", of: ["enabled", "disabled", "writable", "readonly"]) {
                options.nonRecursive = recursive == "disabled" ? true : nil
                options.readOnlyNonRecursive = recursive == "writable" ? true : nil
                options.readOnlyForceRecursive = recursive == "readonly" ? true : nil
            }
            if options != Mount.BindOptions() { mount.bindOptions = options }
            report(bind)
        case "tmpfs":
            var tmpfs = taker.below("tmpfs")
            let options = Mount.TmpfsOptions(sizeBytes: try tmpfs.bytes("size"), mode: try tmpfs.mode("mode"))
            if options != Mount.TmpfsOptions() { mount.tmpfsOptions = options }
        case "volume":
            var volume = taker.below("volume")
            var options = Mount.VolumeOptions()
            options.noCopy = try volume.flag("nocopy")
            options.labels = try volume.pairs("labels")
            options.subpath = volume.text("subpath")
            report(volume)
            if let source = mount.source { mount.source = try self.volume(source, &options, at: taker.place) }
            if options != Mount.VolumeOptions() { mount.volumeOptions = options }
        case "cluster":
            // A stack does not create such a volume, and its name gets no prefix.
            guard let source = mount.source, let definition = project["volumes"]?.fields?[source] else { break }
            guard let external = StackNames.external(definition, source) else {
                throw ComposeError(
                    "the cluster volume \(source) must be external. Create it with 'clusterctl volume create --scope'",
                    at: taker.place)
            }
            mount.source = external
        default:
            throw ComposeError(
                "\(taker.path): clusters have no mounts of type \(type). Use volume, bind, tmpfs or cluster",
                at: taker.place)
        }
        return mount
    }

    /// The name of a volume in the cluster, and how nodes make it.
    private func volume(
        _ name: String, _ options: inout Mount.VolumeOptions, at place: Place
    ) throws(ComposeError) -> String {
        guard let definition = project["volumes"]?.fields?[name] else {
            throw ComposeError("the volume \(name) is not defined under 'volumes'", at: place)
        }
        if let external = StackNames.external(definition, name) { return external }
        var taker = SettingTaker(definition, "volumes.\(name)", at: place)
        _ = taker.take("external")
        options.labels = try names.labels(taker.pairs("labels")).merging(options.labels ?? [:]) { $1 }
        let driver = Mount.VolumeOptions.Driver(name: taker.text("driver"), options: try taker.pairs("driver_opts"))
        if driver != Mount.VolumeOptions.Driver() { options.driverConfig = driver }
        return taker.text("name") ?? names.scoped(name)
    }

    /// `/run` or `/run:size=64M,mode=755`.
    private mutating func memory(_ entry: Setting, labels: inout [String: String]?) throws(ComposeError) -> Mount {
        let (target, words) = (entry.text ?? "").cut(byte: ":")
        var mount = Mount(type: .tmpfs, target: String(target))
        var options = Mount.TmpfsOptions()
        var others: [String] = []
        for word in words?.split(byte: ",") ?? [] {
            let (name, value) = word.cut(byte: "=")
            let text = String(value ?? "")
            switch name {
            case "size":
                guard let bytes = Quantity.bytes(text) else {
                    throw ComposeError(
                        "\(settings.path).tmpfs: the size must be one such as 64M, not '\(text.prefix(100))'",
                        at: entry.place)
                }
                options.sizeBytes = bytes
            case "mode":
                guard let mode = UInt32(text, radix: 8), mode <= 0o7777 else {
                    throw ComposeError(
                        "\(settings.path).tmpfs: the mode must be octal, such as 755, not '\(text.prefix(100))'",
                        at: entry.place)
                }
                options.mode = mode
            case "ro": mount.readOnly = true
            case "rw", "noexec", "nosuid", "nodev", "relatime": break
            case _ where ContainerSpec.isTmpfsOption(word): others.append(String(word))
            default: note("the option \(word) is not supported by clusters", "tmpfs", at: entry.place)
            }
        }
        if options != Mount.TmpfsOptions() { mount.tmpfsOptions = options }
        if !others.isEmpty { labels?[ContainerSpec.tmpfsLabel(at: mount.target)] = others.joined(separator: ",") }
        return mount
    }
}
