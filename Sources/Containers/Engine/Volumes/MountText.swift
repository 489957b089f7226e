import Platform

/// The text of `--volume` and `HostConfig.Binds`: `SOURCE:TARGET[:MODE]`, or `TARGET` alone for an anonymous volume.
///
/// Source: moby, volume/mounts/linux_parser.go; messages included.
enum MountText {
    static let propagations: Set<String> = ["private", "rprivate", "slave", "rslave", "shared", "rshared"]
    private static let consistencies: Set<String> = ["consistent", "cached", "delegated", "default"]

    /// Bytes of a path in a container.
    static let pathLimit = 4_096

    static func parse(_ text: String) throws(EngineError) -> ContainerMount {
        let parts = text.utf8.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false).map {
            String(Substring($0))
        }
        guard parts.count <= 3, parts.allSatisfy({ !$0.isEmpty }) else { throw invalid(text) }
        let isBind = parts.count > 1 && parts[0].hasPrefix("/")
        var mount = ContainerMount(type: isBind ? "bind" : "volume", target: "")
        let unusable = { (why: String) in
            invalid(text, ": invalid mount config for type \"\(mount.type)\": \(why)")
        }
        do { mount.target = try target(parts.count == 1 ? parts[0] : parts[1]) } catch { throw unusable(error.message) }
        mount.origin = parts.count == 1 ? .anonymous : .bind
        if parts.count > 1 { mount.source = parts[0] }
        if isBind { mount.createsSource = true }
        guard parts.count == 3 else { return mount }
        do { try apply(mode: parts[2], to: &mount) } catch {
            switch error {
            case .unknown: throw error.engineError(parts[2])
            case .notForVolumes: throw unusable(error.engineError(parts[2]).message)
            }
        }
        return mount
    }

    /// Why a mode cannot be used.
    enum ModeError: Error {
        case unknown
        /// It has a propagation, which binds alone have.
        case notForVolumes

        func engineError(_ mode: String) -> EngineError {
            switch self {
            case .unknown: EngineError(.invalid, "invalid mode: \(mode.prefix(100))")
            case .notForVolumes: EngineError(.invalid, "field BindOptions must not be specified")
            }
        }
    }

    private static func invalid(_ text: String, _ why: String = "") -> EngineError {
        EngineError(.invalid, "invalid volume specification: '\(text.prefix(300))'" + why)
    }

    /// An absolute path without `.`, `..` and needless slashes; never the root.
    static func target(_ path: String) throws(EngineError) -> String {
        guard path.utf8.first == UInt8(ascii: "/"), !path.utf8.contains(0), path.utf8.count < pathLimit else {
            throw EngineError(.invalid, "invalid mount path: '\(path.prefix(200))' mount path must be absolute")
        }
        let clean = Self.clean(path)
        guard clean != "/" else { throw EngineError(.invalid, "invalid specification: destination can't be '/'") }
        return clean
    }

    /// The path without `.`, `..` and needless slashes, as text: links are not looked at.
    static func clean(_ path: String) -> String {
        var components: [Substring.UTF8View] = []
        for component in path.utf8.split(separator: UInt8(ascii: "/")) {
            if component.elementsEqual(".".utf8) { continue }
            if component.elementsEqual("..".utf8) { _ = components.popLast() } else { components.append(component) }
        }
        return "/" + components.map { String(Substring($0)) }.joined(separator: "/")
    }

    /// `ro`, `rw`, a propagation, `nocopy`, and `z` and `Z`, which change nothing: containers have no SELinux label.
    static func apply(mode: String, to mount: inout ContainerMount) throws(ModeError) {
        var kinds: Set<String> = []
        for option in mode.split(byte: ",", omittingEmptySubsequences: false).map(String.init) {
            let kind: String
            switch option {
            case "ro", "rw":
                kind = "access"
                mount.isReadOnly = option == "ro"
            case "z", "Z": kind = "label"
            case "nocopy" where mount.type == "volume":
                kind = option
                mount.volume = mount.volume ?? VolumeUse()
                mount.volume?.skipsImageContent = true
            case _ where propagations.contains(option):
                guard mount.type == "bind" else { throw .notForVolumes }
                kind = "propagation"
                mount.propagation = option
            case _ where consistencies.contains(option): kind = "consistency"
            default: throw .unknown
            }
            guard kinds.insert(kind).inserted else { throw .unknown }
        }
        mount.modeText = mode
    }
}
