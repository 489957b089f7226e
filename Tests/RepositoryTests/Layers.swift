/// What may import what. ARCHITECTURE.md draws it.
enum Layers {
    /// The folders of `Sources`, from the bottom up. A folder imports only from folders below it.
    static let folders = [
        "Base", "State", "Raft", "Scheduler", "Discovery", "Overlay", "Proxy", "Containers", "Stacks", "Agent",
        "Manager",
        "Hosts", "Dashboard", "clusterd", "clusterctl",
    ]

    /// The folders that have several modules.
    static let groups: Set<String> = [
        "Base", "State", "Discovery", "Containers", "Stacks", "Manager", "Hosts", "clusterd",
    ]

    /// The modules, from the bottom up. A module imports only modules of lower levels.
    static let levels: [[String]] = [
        ["CLinux", "CSQLite", "COpenSSL", "CArchive", "CYAML", "CCurl", "CZstd", "CPCRE2", "CNghttp2"],
        ["Platform"],
        ["GoTemplate"],
        ["Channels", "Curl", "DockerAPI", "YAML", "TOML"],
        ["HTTP", "GRPC", "Model"],
        ["NetworkPolicy"],
        ["Access", "Store", "Images", "Overlay", "DNS", "RouteLabels", "LogStore", "Dockerfile"],
        ["Raft", "Scheduler", "Discovery", "Engine", "Compose", "APIClient"],
        ["Builder", "Registry", "Proxy", "Volumes", "Stacks", "SSH", "Doctor", "Logins"],
        ["Planning", "Agent", "Dashboard", "Provisioning", "Importers"],
        ["Balancing", "DataPlanning"],
        ["Dispatcher", "Reconciliation"],
        ["ControlAPI"],
        ["Users", "Backups"],
        ["Releases"],
        ["Monitoring"],
        ["Manager"],
        ["Daemon"],
        ["clusterd", "clusterctl"],
    ]

    /// What the toolchain brings and any module may use.
    static let toolchain: Set<String> = [
        "Swift", "Foundation", "FoundationEssentials", "Dispatch", "Synchronization", "Glibc",
    ]

    static func level(of module: String) -> Int? { levels.firstIndex { $0.contains(module) } }

    /// Each target of Package.swift with the targets it names, in the order of the file.
    static func declared(in package: String) -> [(target: String, below: [String])] {
        var found: [(String, [String])] = []
        for kind in ["executable(", "module("] {
            for piece in package.split(separator: kind, omittingEmptySubsequences: false).dropFirst() {
                let quoted = quotedWords(piece.prefix { $0 != "]" })
                guard let target = quoted.first, piece.first.map({ $0 == "\"" || $0.isWhitespace }) == true else {
                    continue
                }
                found.append((target, Array(quoted.dropFirst())))
            }
        }
        return found
    }

    private static func quotedWords(_ text: Substring) -> [String] {
        text.split(separator: "\"", omittingEmptySubsequences: false).enumerated()
            .compactMap { $0.offset % 2 == 1 ? String($0.element) : nil }
    }
}
