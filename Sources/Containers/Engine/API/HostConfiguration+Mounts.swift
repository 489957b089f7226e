import DockerAPI
import Platform

extension HostConfiguration {
    /// Engine API `Mount`.
    struct MountRequest: Codable, Sendable, Equatable {
        struct BindOptions: Codable, Sendable, Equatable {
            var propagation: String?
            var isNonRecursive: Bool?
            var createsSource: Bool?
            var keepsSubmountsWritable: Bool?
            var mustBeReadOnlyBelow: Bool?
            enum CodingKeys: String, CodingKey {
                case propagation = "Propagation"
                case isNonRecursive = "NonRecursive"
                case createsSource = "CreateMountpoint"
                case keepsSubmountsWritable = "ReadOnlyNonRecursive"
                case mustBeReadOnlyBelow = "ReadOnlyForceRecursive"
            }
        }

        struct VolumeOptions: Codable, Sendable, Equatable {
            struct Driver: Codable, Sendable, Equatable {
                var name: String?
                var options: [String: String]?
                enum CodingKeys: String, CodingKey {
                    case name = "Name"
                    case options = "Options"
                }
            }

            var skipsImageContent: Bool?
            var labels: [String: String]?
            var driver: Driver?
            var subpath: String?
            enum CodingKeys: String, CodingKey {
                case skipsImageContent = "NoCopy"
                case labels = "Labels"
                case driver = "DriverConfig"
                case subpath = "Subpath"
            }
        }

        struct TmpfsOptions: Codable, Sendable, Equatable {
            var sizeBytes: Int64?
            var mode: UInt32?
            /// Each a name, or a name and a value.
            var options: [[String]]?
            enum CodingKeys: String, CodingKey {
                case sizeBytes = "SizeBytes"
                case mode = "Mode"
                case options = "Options"
            }
        }

        var type: String?
        var source: String?
        var target: String?
        var isReadOnly: Bool?
        var bindOptions: BindOptions?
        var volumeOptions: VolumeOptions?
        var tmpfsOptions: TmpfsOptions?
        enum CodingKeys: String, CodingKey {
            case type = "Type"
            case source = "Source"
            case target = "Target"
            case isReadOnly = "ReadOnly"
            case bindOptions = "BindOptions"
            case volumeOptions = "VolumeOptions"
            case tmpfsOptions = "TmpfsOptions"
        }
    }

    func applyMounts(to specification: inout ContainerSpecification) throws(EngineError) {
        var found: [ContainerMount] = []
        for text in binds ?? [] {
            var mount = try MountText.parse(text)
            if mount.type == "volume", let volumeDriver, !volumeDriver.isEmpty {
                mount.volume = mount.volume ?? VolumeUse()
                mount.volume?.driver = volumeDriver
            }
            found.append(mount)
        }
        for mount in mounts ?? [] { found.append(try mount.mount()) }
        for (target, options) in (tmpfs ?? [:]).sorted(by: { $0.key < $1.key }) {
            var mount = ContainerMount(type: "tmpfs", target: try MountText.target(target))
            mount.origin = .tmpfs
            mount.tmpfsOptions = options.split(byte: ",").map(String.init)
            found.append(mount)
        }
        specification.mounts += found
        if let volumesFrom, !volumesFrom.isEmpty { specification.volumesFrom = volumesFrom }
    }

    mutating func showMounts(of specification: ContainerSpecification) {
        let shown = specification.mounts
        binds = shown.filter { $0.origin == .bind || ($0.origin == nil && $0.type == "bind") }.map { mount in
            let mode = mount.modeText ?? (mount.isReadOnly ? "ro" : nil)
            return "\(mount.source ?? ""):\(mount.target)" + (mode.map { ":" + $0 } ?? "")
        }
        if binds?.isEmpty == true { binds = nil }
        mounts = shown.filter { $0.origin == .mount }.map(MountRequest.init)
        if mounts?.isEmpty == true { mounts = nil }
        let temporary = shown.filter { $0.origin == .tmpfs }
        tmpfs =
            temporary.isEmpty
            ? nil
            : Dictionary(
                temporary.map { ($0.target, ($0.tmpfsOptions ?? []).joined(separator: ",")) }, uniquingKeysWith: { $1 })
        volumesFrom = specification.volumesFrom
        volumeDriver = specification.standalone?.given?.volumeDriver ?? ""
    }
}

extension HostConfiguration.MountRequest {
    /// The mount that is asked for, in `--mount`'s own words.
    func mount() throws(EngineError) -> ContainerMount {
        let type = type ?? ""
        let wrong = { (why: String) in
            EngineError(.invalid, "invalid mount config for type \"\(type.prefix(40))\": \(why)")
        }
        guard ["bind", "volume", "tmpfs"].contains(type) else {
            if type == "cluster" {
                throw EngineError(.unsupported, "mounts of type cluster are supported only for services")
            }
            if ["image", "npipe"].contains(type) {
                throw EngineError(.unsupported, "mounts of type \(type) are not supported yet")
            }
            throw wrong("mount type unknown")
        }
        guard let target, !target.isEmpty else { throw wrong("field Target must not be empty") }
        var result = ContainerMount(type: type, target: "", isReadOnly: isReadOnly ?? false)
        do { result.target = try MountText.target(target) } catch { throw wrong(error.message) }
        result.origin = .mount
        let source = source.flatMap { $0.isEmpty ? nil : $0 }
        if type != "bind", bindOptions != nil { throw wrong("field BindOptions must not be specified") }
        if type != "volume", volumeOptions != nil { throw wrong("field VolumeOptions must not be specified") }
        if type != "tmpfs", tmpfsOptions != nil { throw wrong("field TmpfsOptions must not be specified") }
        switch type {
        case "bind":
            guard let source else { throw wrong("field Source must not be empty") }
            guard source.hasPrefix("/") else {
                throw wrong("invalid mount path: '\(source.prefix(200))' mount path must be absolute")
            }
            result.source = source
            try applyBindOptions(to: &result, wrong)
        case "volume":
            result.source = source
            result.volume = volumeOptions.map(VolumeUse.init)
            if result.volume?.subpath != nil, source == nil {
                throw wrong("must not set Subpath when using anonymous volumes")
            }
            if let subpath = result.volume?.subpath, VolumeSubpath(subpath) == nil { throw wrong(VolumeSubpath.rule) }
        default:
            guard source == nil else { throw wrong("field Source must not be specified") }
            result.sizeBytes = tmpfsOptions?.sizeBytes
            result.mode = tmpfsOptions?.mode
            result.tmpfsOptions = tmpfsOptions?.options?.map { $0.joined(separator: "=") }
        }
        return result
    }

    private func applyBindOptions(
        to mount: inout ContainerMount, _ wrong: (String) -> EngineError
    ) throws(EngineError) {
        guard let options = bindOptions else { return }
        if let propagation = options.propagation, !propagation.isEmpty {
            guard MountText.propagations.contains(propagation) else {
                throw wrong("invalid propagation mode: \(propagation.prefix(40))")
            }
            mount.propagation = propagation
        }
        mount.isNonRecursive = options.isNonRecursive
        mount.createsSource = options.createsSource
        mount.keepsSubmountsWritable = options.keepsSubmountsWritable
        mount.mustBeReadOnlyBelow = options.mustBeReadOnlyBelow
        if options.mustBeReadOnlyBelow == true {
            guard mount.isReadOnly else { throw wrong("mount must be read-only to be recursively read-only") }
            guard options.keepsSubmountsWritable != true else {
                throw wrong("ReadOnlyNonRecursive and ReadOnlyForceRecursive cannot both be set")
            }
        }
    }

    /// A mount as it was asked for.
    init(_ mount: ContainerMount) {
        type = mount.type
        source = mount.volume?.isAnonymous == true ? nil : mount.source
        target = mount.target
        isReadOnly = mount.isReadOnly ? true : nil
        let bind = BindOptions(
            propagation: mount.propagation, isNonRecursive: mount.isNonRecursive, createsSource: mount.createsSource,
            keepsSubmountsWritable: mount.keepsSubmountsWritable, mustBeReadOnlyBelow: mount.mustBeReadOnlyBelow)
        if bind != BindOptions() { bindOptions = bind }
        if let use = mount.volume {
            let volume = VolumeOptions(
                skipsImageContent: use.skipsImageContent, labels: use.labels,
                driver: use.driver == nil && use.driverOptions == nil
                    ? nil : VolumeOptions.Driver(name: use.driver, options: use.driverOptions),
                subpath: use.subpath)
            if volume != VolumeOptions() { volumeOptions = volume }
        }
        let temporary = TmpfsOptions(
            sizeBytes: mount.sizeBytes, mode: mount.mode,
            options: mount.tmpfsOptions?.map { $0.split(byte: "=", maxSplits: 1).map(String.init) })
        if temporary != TmpfsOptions() { tmpfsOptions = temporary }
    }
}

extension VolumeUse {
    init(_ options: HostConfiguration.MountRequest.VolumeOptions) {
        self.init()
        driver = options.driver?.name.flatMap { $0.isEmpty ? nil : $0 }
        driverOptions = options.driver?.options
        labels = options.labels
        skipsImageContent = options.skipsImageContent
        subpath = options.subpath.flatMap { $0.isEmpty ? nil : $0 }
    }
}
