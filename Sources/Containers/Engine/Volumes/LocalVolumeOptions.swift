import CLinux
import Glibc
import Platform

/// Mount options of the local driver: `type`, `device` and `o`, as mount(8) takes them.
///
/// Source: moby, volume/local/local_unix.go.
struct LocalVolumeOptions: Sendable, Equatable {
    var type: String
    var device: String
    /// MS_* of mount(2).
    var flags: UInt
    /// Options for the file system itself.
    var data: [String]

    /// Names of mount(8), what they do to the flags, and whether they set or clear. The flags' type differs between versions of glibc.
    private static let flagNames: [String: (flag: any BinaryInteger & Sendable, isSet: Bool)] = [
        "ro": (MS_RDONLY, true), "rw": (MS_RDONLY, false), "nosuid": (MS_NOSUID, true), "suid": (MS_NOSUID, false),
        "nodev": (MS_NODEV, true), "dev": (MS_NODEV, false), "noexec": (MS_NOEXEC, true), "exec": (MS_NOEXEC, false),
        "sync": (MS_SYNCHRONOUS, true), "async": (MS_SYNCHRONOUS, false), "dirsync": (MS_DIRSYNC, true),
        "mand": (MS_MANDLOCK, true), "nomand": (MS_MANDLOCK, false), "noatime": (MS_NOATIME, true),
        "atime": (MS_NOATIME, false), "nodiratime": (MS_NODIRATIME, true), "diratime": (MS_NODIRATIME, false),
        "relatime": (MS_RELATIME, true), "norelatime": (MS_RELATIME, false), "strictatime": (MS_STRICTATIME, true),
        "nostrictatime": (MS_STRICTATIME, false), "bind": (MS_BIND, true), "rbind": (MS_BIND | MS_REC, true),
        "defaults": (0, true),
    ]

    /// Nil for a plain folder.
    ///
    /// - Throws: `EngineError.invalid` in Docker's words.
    init?(_ options: [String: String], volume: String) throws(EngineError) {
        let shown = volume.prefix(200)
        if let unknown = options.keys.sorted().first(where: { !["type", "device", "o", "size"].contains($0) }) {
            throw EngineError(.invalid, "create \(shown): invalid option: \"\(unknown.prefix(100))\"")
        }
        if options["size"] != nil {
            throw EngineError(.unsupported, "create \(shown): quota size requested but no quota support")
        }
        if options.isEmpty { return nil }
        for name in ["device", "type"] where options[name]?.isEmpty != false {
            throw EngineError(.invalid, "create \(shown): missing required option: \"\(name)\"")
        }
        type = options["type"] ?? ""
        device = options["device"] ?? ""
        flags = 0
        data = []
        for option in (options["o"] ?? "").split(byte: ",").map(String.init) {
            guard let (flag, isSet) = Self.flagNames[option] else {
                data.append(option)
                continue
            }
            flags = isSet ? flags | UInt(flag) : flags & ~UInt(flag)
        }
    }

    /// Mounts it there. Blocks, with a network file system for as long as the server takes.
    func mount(at path: String) throws {
        let (device, text) = try arguments(address: Self.address(of:))
        let isBind = flags & UInt(MS_BIND) != 0
        try checked(
            cl_mount(device, path, type, flags, text), "mount",
            "\(device) (type \(type), options \(Self.withoutPassword(text))) at \(path)")
        // A bind takes its other flags only when it is mounted anew (mount(2)).
        let others = flags & ~UInt(MS_BIND | MS_REC)
        guard isBind, others != 0 else { return }
        if cl_mount("", path, "", others | UInt(MS_BIND | MS_REMOUNT), "") != 0 {
            let error = SystemError.last("mount", path)
            try? Mounts.detach(path)
            throw error
        }
    }

    /// What mount(2) is given. It looks no name up, so servers get the numbers that `address` finds: that of the option `addr=`, else that
    /// of a CIFS share (`//server/share`).
    func arguments(address: (String) throws -> String) throws -> (device: String, data: String) {
        var (device, data) = (device, data)
        if let place = data.firstIndex(where: { $0.hasPrefix(bytes: "addr=") }) {
            data[place] = "addr=" + (try address(String(data[place].dropFirst(5))))
        } else if type == "cifs", device.hasPrefix(bytes: "//"), !data.contains(where: { $0.hasPrefix(bytes: "ip=") }) {
            let (server, share) = device.dropFirst(2).cut(byte: "/")
            device = "//" + (try address(String(server))) + (share.map { "/" + $0 } ?? "")
        }
        return (device, data.joined(separator: ","))
    }

    /// For error messages.
    static func withoutPassword(_ data: String) -> String {
        data.split(byte: ",").map { option in
            let name = option.cut(byte: "=").before
            return ["password", "pass", "password2"].contains(name) ? "\(name)=***" : String(option)
        }.joined(separator: ",")
    }

    private static func address(of name: String) throws -> String {
        if IPv4Address(name) != nil || IPv6Address(name) != nil { return name }
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        let status = getaddrinfo(name, nil, &hints, &found)
        defer { if let found { freeaddrinfo(found) } }
        guard status == 0, let first = found?.pointee else {
            throw EngineError(
                .runtime, "the address of \(name) cannot be found: \(String(cString: gai_strerror(status)))")
        }
        var text = [CChar](repeating: 0, count: 128)
        getnameinfo(first.ai_addr, first.ai_addrlen, &text, 128, nil, 0, NI_NUMERICHOST)
        return String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}
