import APIClient
import DockerAPI
import Glibc
import Model
import Platform

/// The body of `POST /containers/create` that a command line describes.
struct ContainerArguments {
    private let arguments: Arguments
    private var container: [String: JSONValue] = [:]
    private var host: [String: JSONValue] = [:]

    private enum Limits {
        static let fileBytes = 4 << 20
    }

    /// - Throws: `UsageError` that names the option, `Failure` for a file that cannot be read.
    static func request(_ arguments: Arguments, image: String, isDetached: Bool = false) throws -> JSONValue {
        var request = ContainerArguments(arguments)
        request.container["Image"] = .string(image)
        try request.addProgram()
        request.addStreams(isDetached: isDetached)
        try request.addFiles()
        try request.addNetworks()
        try request.addLimits()
        try request.addIsolation()
        try request.addLife()
        request.container["HostConfig"] = .object(request.host)
        return .object(request.container)
    }

    /// The body of `POST /containers/{id}/update`.
    static func update(_ arguments: Arguments) throws -> JSONValue {
        var request = ContainerArguments(arguments)
        try request.addLimits()
        try request.addRestartPolicy()
        return .object(request.host)
    }

    private init(_ arguments: Arguments) { self.arguments = arguments }

    // MARK: The program

    private mutating func addProgram() throws {
        if !arguments.trailing.isEmpty { container["Cmd"] = .list(arguments.trailing) }
        if let entrypoint = arguments.value("entrypoint") { container["Entrypoint"] = .list([entrypoint]) }
        let environment = try Self.environment(files: arguments.values("env-file"), arguments.values("env"))
        if !environment.isEmpty { container["Env"] = .list(environment) }
        var labels: [String: JSONValue] = [:]
        for line in try arguments.values("label-file").flatMap(Self.lines) + arguments.values("label") {
            let (key, value) = line.split(at: "=")
            labels[key] = .string(value ?? "")
        }
        if !labels.isEmpty { container["Labels"] = .object(labels) }
        for (option, member) in [
            ("workdir", "WorkingDir"), ("user", "User"), ("hostname", "Hostname"), ("domainname", "Domainname"),
            ("stop-signal", "StopSignal"),
        ] {
            if let value = arguments.value(option) { container[member] = .string(value) }
        }
        if let seconds = try arguments.integer("stop-timeout", in: -1...(.max)) {
            container["StopTimeout"] = .integer(Int64(seconds))
        }
        copy(lists: [("group-add", "GroupAdd")])
        if let annotations = try arguments.pairs("annotation") { host["Annotations"] = .map(annotations) }
    }

    /// Variables of files and of options, the later ones last. One without a value has that of this process; none if that has none.
    static func environment(files: [String], _ words: [String]) throws -> [String] {
        try (files.flatMap(lines) + words).compactMap { word in
            guard word.utf8.first != UInt8(ascii: "=") else {
                throw Failure("'\(word.prefix(80))' has no name before the '='. Variables are written as KEY=VALUE")
            }
            if word.contains(byte: "=") { return word }
            return try getenv(word).map { value in
                guard let text = String(validatingCString: value) else {
                    throw Failure("the variable \(word) of this shell is not UTF-8")
                }
                return "\(word)=\(text)"
            }
        }
    }

    /// The lines of a file but for comments and empty ones. They end with LF, CR LF or CR.
    private static func lines(_ path: String) throws -> [String] {
        let bytes: [UInt8]
        do { bytes = try Files.read(path, limit: Limits.fileBytes) } catch { throw Failure("\(path): \(error)") }
        do {
            return try SavedText(bytes).lines.flatMap { $0.split(byte: "\r") }
                .map { String(Substring($0.utf8.drop { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") })) }
                .filter { !$0.isEmpty && !$0.hasPrefix(bytes: "#") }
        } catch { throw Failure("\(path): \(error)") }
    }

    private mutating func addStreams(isDetached: Bool) {
        let chosen = Set(arguments.values("attach").map { $0.lowercased() })
        let isOpen = arguments.flag("interactive")
        container["Tty"] = .bool(arguments.flag("tty"))
        container["OpenStdin"] = .bool(isOpen)
        container["StdinOnce"] = .bool(isOpen && !isDetached)
        let isAttached = { (name: String) in !isDetached && (chosen.isEmpty || chosen.contains(name)) }
        container["AttachStdin"] = .bool(isOpen && isAttached("stdin"))
        container["AttachStdout"] = .bool(isAttached("stdout"))
        container["AttachStderr"] = .bool(isAttached("stderr"))
    }

    // MARK: Mounts

    private mutating func addFiles() throws {
        var anonymous: [String: JSONValue] = [:]
        var binds: [String] = []
        for word in arguments.values("volume") {
            guard !word.isEmpty else {
                throw arguments.invalid("volume", word, "/HOST:/CONTAINER, NAME:/CONTAINER or /CONTAINER")
            }
            if word.contains(byte: ":") {
                binds.append(try Self.absolute(word))
            } else {
                anonymous[word] = .object([:])
            }
        }
        if !anonymous.isEmpty { container["Volumes"] = .object(anonymous) }
        if !binds.isEmpty { host["Binds"] = .list(binds) }
        let mounts = try arguments.values("mount").map {
            try JSONValue(encoding: try MountArgument.parse($0, type: .volume))
        }
        if !mounts.isEmpty { host["Mounts"] = .array(mounts) }
        var tmpfs: [String: String] = [:]
        for word in arguments.values("tmpfs") {
            let (path, options) = word.split(at: ":")
            tmpfs[path] = options ?? ""
        }
        if !tmpfs.isEmpty { host["Tmpfs"] = .map(tmpfs) }
        copy(lists: [("volumes-from", "VolumesFrom")])
        copy(words: [("volume-driver", "VolumeDriver")])
        if let options = try arguments.pairs("storage-opt") { host["StorageOpt"] = .map(options) }
        if arguments.flag("read-only") { host["ReadonlyRootfs"] = .bool(true) }
    }

    /// A path that begins with a dot is meant from here.
    private static func absolute(_ bind: String) throws -> String {
        guard bind.hasPrefix("./") || bind.hasPrefix("../") || bind.hasPrefix(".:") || bind.hasPrefix("..:") else {
            return bind
        }
        let (source, rest) = bind.split(at: ":")
        guard let path = realpath(source, nil) else { throw Failure("\(source): \(String(cString: strerror(errno)))") }
        defer { free(path) }
        return "\(String(cString: path)):\(rest ?? "")"
    }

    // MARK: Networks

    private mutating func addNetworks() throws {
        var published = PublishedPorts()
        for word in arguments.values("expose") { try published.expose(word) }
        for word in arguments.values("publish") { try published.publish(word) }
        if !published.exposed.isEmpty { container["ExposedPorts"] = .object(published.exposed) }
        if !published.bindings.isEmpty { host["PortBindings"] = .object(published.bindings.mapValues { .array($0) }) }
        if arguments.flag("publish-all") { host["PublishAllPorts"] = .bool(true) }
        copy(lists: [
            ("link", "Links"), ("add-host", "ExtraHosts"), ("dns", "Dns"), ("dns-search", "DnsSearch"),
            ("dns-option", "DnsOptions"),
        ])
        if let address = arguments.value("mac-address") { container["MacAddress"] = .string(address) }
        var endpoints: [String: JSONValue] = [:]
        for (index, word) in arguments.values("network").enumerated() {
            var endpoint = try ContainerEndpoint(word)
            if index == 0 { endpoint.add(arguments) }
            if index == 0 { host["NetworkMode"] = .string(endpoint.network) }
            endpoints[endpoint.network] = endpoint.settings
        }
        if arguments.values("network").isEmpty {
            var endpoint = try ContainerEndpoint("bridge")
            endpoint.add(arguments)
            if !endpoint.isPlain { endpoints[endpoint.network] = endpoint.settings }
        }
        if !endpoints.isEmpty { container["NetworkingConfig"] = .object(["EndpointsConfig": .object(endpoints)]) }
    }

    // MARK: Resources

    private mutating func addLimits() throws {
        for (option, member) in [("memory", "Memory"), ("memory-reservation", "MemoryReservation")] {
            if let bytes = try arguments.bytes(option) { host[member] = .integer(bytes) }
        }
        if arguments.value("memory-swap") == "-1" {
            host["MemorySwap"] = .integer(-1)
        } else if let bytes = try arguments.bytes("memory-swap") {
            host["MemorySwap"] = .integer(bytes)
        }
        if let cpus = try arguments.nanoCPUs("cpus") { host["NanoCpus"] = .integer(cpus) }
        for (option, member, range) in [
            ("cpu-shares", "CpuShares", 0...Int.max), ("cpu-period", "CpuPeriod", 0...Int.max),
            ("cpu-quota", "CpuQuota", -1...Int.max), ("pids-limit", "PidsLimit", -1...Int.max),
            ("blkio-weight", "BlkioWeight", 0...1000),
        ] {
            if let number = try arguments.integer(option, in: range) { host[member] = .integer(Int64(number)) }
        }
        copy(words: [("cpuset-cpus", "CpusetCpus"), ("cpuset-mems", "CpusetMems")])
    }

    private mutating func addIsolation() throws {
        for (option, member, range) in [
            ("memory-swappiness", "MemorySwappiness", -1...100), ("oom-score-adj", "OomScoreAdj", -1000...1000),
        ] {
            if let number = try arguments.integer(option, in: range) { host[member] = .integer(Int64(number)) }
        }
        for (option, member) in [
            ("oom-kill-disable", "OomKillDisable"), ("privileged", "Privileged"), ("init", "Init"),
        ]
        where arguments.flag(option) {
            host[member] = .bool(true)
        }
        if let bytes = try arguments.bytes("shm-size") { host["ShmSize"] = .integer(bytes) }
        copy(words: [
            ("ipc", "IpcMode"), ("pid", "PidMode"), ("uts", "UTSMode"), ("userns", "UsernsMode"),
            ("cgroupns", "CgroupnsMode"), ("cgroup-parent", "CgroupParent"), ("runtime", "Runtime"),
        ])
        copy(lists: [
            ("cap-add", "CapAdd"), ("cap-drop", "CapDrop"), ("device-cgroup-rule", "DeviceCgroupRules"),
        ])
        if let settings = try arguments.pairs("sysctl") { host["Sysctls"] = .map(settings) }
        let options = try arguments.values("security-opt").map(Self.securityOption)
        if !options.isEmpty { host["SecurityOpt"] = .list(options) }
        let ulimits = try arguments.values("ulimit").map(ulimit)
        if !ulimits.isEmpty { host["Ulimits"] = .array(ulimits) }
        try addDevices()
        for (option, member) in [
            ("device-read-bps", "BlkioDeviceReadBps"), ("device-write-bps", "BlkioDeviceWriteBps"),
            ("device-read-iops", "BlkioDeviceReadIOps"), ("device-write-iops", "BlkioDeviceWriteIOps"),
        ] {
            let rates = try arguments.values(option).map { try rate($0, option) }
            if !rates.isEmpty { host[member] = .array(rates) }
        }
    }

    /// A seccomp profile is sent as it is: the file is here, not on the node.
    private static func securityOption(_ word: String) throws -> String {
        let (name, value) = word.split(at: word.contains(byte: "=") ? "=" : ":")
        guard name == "seccomp", let path = value, !["unconfined", "builtin"].contains(path), !path.hasPrefix("{")
        else {
            return word
        }
        do {
            return "seccomp=" + String(decoding: try Files.read(path, limit: Limits.fileBytes), as: UTF8.self)
        } catch {
            throw Failure("seccomp profile \(path): \(error)")
        }
    }

    private func ulimit(_ word: String) throws -> JSONValue {
        let (name, value) = word.split(at: "=")
        let ends = (value ?? "").split(byte: ":", omittingEmptySubsequences: false).map { Int64($0) }
        guard !name.isEmpty, (1...2).contains(ends.count), let soft = ends[0], let hard = ends[ends.count - 1] else {
            throw arguments.invalid("ulimit", word, "NAME=SOFT[:HARD]")
        }
        return .object(["Name": .string(name), "Soft": .integer(soft), "Hard": .integer(hard)])
    }

    /// Device files of the host, and what vendors describe by the Container Device Interface: other devices by their names, and GPUs.
    private mutating func addDevices() throws {
        let words = arguments.values("device")
        let files = words.filter { CDIDeviceName($0) == nil }.map(Self.device)
        if !files.isEmpty { host["Devices"] = .array(files) }
        let names = words.filter { CDIDeviceName($0) != nil }
        var requests = try arguments.values("gpus").map { try GPUArgument.parse($0) }
        if !names.isEmpty { requests.append(.named(names)) }
        if !requests.isEmpty { host["DeviceRequests"] = .array(try requests.map { try JSONValue(encoding: $0) }) }
    }

    private static func device(_ word: String) -> JSONValue {
        let parts = word.split(byte: ":", omittingEmptySubsequences: false).map(String.init)
        let isMode = { (text: String) in !text.isEmpty && text.allSatisfy { "rwm".contains($0) } }
        var inside = parts.count > 1 ? parts[1] : parts[0]
        var mode = parts.count > 2 ? parts[2] : "rwm"
        if parts.count == 2, isMode(parts[1]) { (inside, mode) = (parts[0], parts[1]) }
        return .object([
            "PathOnHost": .string(parts[0]), "PathInContainer": .string(inside), "CgroupPermissions": .string(mode),
        ])
    }

    private func rate(_ word: String, _ option: String) throws -> JSONValue {
        let (path, value) = word.split(at: ":")
        guard path.hasPrefix("/"), let rate = value.flatMap(ByteSize.parse), rate >= 0 else {
            throw arguments.invalid(option, word, "a device and a number, such as /dev/sda:10M")
        }
        return .object(["Path": .string(path), "Rate": .integer(rate)])
    }

    // MARK: Life

    private mutating func addLife() throws {
        if arguments.flag("rm") { host["AutoRemove"] = .bool(true) }
        try addRestartPolicy()
        if arguments.flag("log-driver") || arguments.flag("log-opt") {
            host["LogConfig"] = .object([
                "Type": .string(arguments.value("log-driver") ?? ""),
                "Config": .map(try arguments.pairs("log-opt") ?? [:]),
            ])
        }
        if let health = try HealthArguments.parse(arguments) {
            container["Healthcheck"] = try JSONValue(encoding: health)
        }
    }

    private mutating func addRestartPolicy() throws {
        guard let word = arguments.value("restart") else { return }
        let (name, count) = word.split(at: ":")
        guard ["no", "on-failure", "always", "unless-stopped", ""].contains(name),
            count == nil || Int(count ?? "") != nil
        else { throw arguments.invalid("restart", word, "no, on-failure[:N], always or unless-stopped") }
        host["RestartPolicy"] = .object([
            "Name": .string(name), "MaximumRetryCount": .integer(count.flatMap { Int64($0) } ?? 0),
        ])
    }

    // MARK: Plain ones

    private mutating func copy(words: [(option: String, member: String)]) {
        for (option, member) in words { if let value = arguments.value(option) { host[member] = .string(value) } }
    }

    private mutating func copy(lists: [(option: String, member: String)]) {
        for (option, member) in lists where arguments.flag(option) { host[member] = .list(arguments.values(option)) }
    }
}

extension JSONValue {
    /// An array of strings.
    static func list(_ words: [String]) -> JSONValue { .array(words.map { .string($0) }) }

    /// An object whose members are strings.
    static func map(_ members: [String: String]) -> JSONValue { .object(members.mapValues { .string($0) }) }
}

extension String {
    /// The text before and behind the first separator; nil behind if there is none.
    func split(at separator: Unicode.Scalar) -> (String, String?) {
        let (before, after) = cut(byte: separator)
        return (String(before), after.map { String($0) })
    }
}
