import HTTP
import Platform

/// Registrations of this node on disk: a file for each service with its checks, one for the checks of the node, and
/// beside each a file with the last results of the checks. All calls block.
///
/// Registrations are synced. How checks stand is not: it outlives this program, and counts for nothing once the machine has started anew.
struct RegistrationFiles: Sendable {
    /// Bytes of one file.
    private static let limit = 8 << 20

    /// The files of a service, or of the node.
    struct Kept: Sendable {
        var registration: ServiceRegistration
        var results: Results?
    }

    /// How the checks of a service stood, by their IDs.
    struct Results: Codable, Sendable {
        /// The kernel's ID of the present boot.
        var boot: String
        var checks: [String: CheckState.Record]

        enum CodingKeys: String, CodingKey {
            case boot = "Boot"
            case checks = "Checks"
        }
    }

    private enum Kind: String {
        case registration = ".json"
        case results = ".results"
    }

    private static let log = Logger("services")

    let directory: String
    let boot: String

    init(_ directory: String) throws(SystemError) {
        self.directory = directory
        boot = ((try? Files.readText("/proc/sys/kernel/random/boot_id", limit: 256)) ?? "").words.joined()
        // Headers of checks may hold passwords.
        try Files.createDurableDirectories(directory, mode: 0o700)
    }

    /// IDs may be long, and have slashes.
    private func path(_ service: CatalogName, _ kind: Kind) -> String {
        let name = service == LocalRegistry.node ? "node" : Digest.hex(Digest.sha256(service.text).prefix(16))
        return "\(directory)/\(name)\(kind.rawValue)"
    }

    // MARK: Reading

    /// Everything. Damaged registrations are set aside, and leftovers removed.
    func load() throws(SystemError) -> [Kept] {
        var kept: [Kept] = []
        let names = Set(try Files.list(directory))
        for name in names.sorted() {
            let path = "\(directory)/\(name)"
            let stem = String(name.prefix { $0 != "." })
            if name == stem + Kind.registration.rawValue {
                let results = "\(directory)/\(stem)\(Kind.results.rawValue)"
                guard let registration = registration(path) else { continue }
                // One that a crash of the machine has damaged counts for nothing any more.
                kept.append(Kept(registration: registration, results: try? read(Results.self, results)))
            } else if name.hasSuffix(".tmp") || !names.contains(stem + Kind.registration.rawValue) && !isSetAside(name)
            {
                try Files.unlink(path)
            }
        }
        return kept
    }

    private static let damaged = ".damaged"

    private func isSetAside(_ name: String) -> Bool { name.hasSuffix(Self.damaged) }

    private func registration(_ path: String) -> ServiceRegistration? {
        do { return try read(ServiceRegistration.self, path) } catch {
            Self.log.error(
                "a registered service cannot be read and is set aside. Register it again",
                ["file": path, "kept": path + Self.damaged, "error": "\(error)"])
            try? Files.rename(path, to: path + Self.damaged)
            return nil
        }
    }

    private func read<Value: Decodable>(_ type: Value.Type, _ path: String) throws -> Value {
        let text = try Files.read(path, limit: Self.limit)
        guard ChecksummedJSON.isWhole(text) else {
            throw HTTPError(.internalServerError, "its checksum does not match")
        }
        return try RequestJSON.peek(type, into: text)
    }

    // MARK: Writing

    /// Keeps a registration, or removes what was kept where it is nil. It is durable then.
    func save(_ registration: ServiceRegistration?, of service: CatalogName) throws {
        guard let registration else {
            try Files.unlinkDurably(path(service, .registration))
            return try Files.unlink(path(service, .results))
        }
        let text = ChecksummedJSON.adding(to: try JSON.encode(registration))
        try Files.replace(path(service, .registration), with: text, mode: 0o600)
    }

    /// Keeps how the checks of a service stand. After a crash of the machine it may be damaged.
    func note(_ checks: [String: CheckState.Record], of service: CatalogName) throws {
        let path = path(service, .results)
        let text = ChecksummedJSON.adding(to: try JSON.encode(Results(boot: boot, checks: checks)))
        try Files.write(path + ".tmp", text, mode: 0o600)
        try Files.rename(path + ".tmp", to: path)
        // It may have been removed meanwhile.
        if !Files.exists(self.path(service, .registration)) { try Files.unlink(path) }
    }
}
