// swift-tools-version: 6.2
import PackageDescription

// The targets are floors: each names only floors below it (docs/design/README.md draws them).

let strict: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .treatAllWarnings(as: .error),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
]

// These wait for other programs, disks and networks most of the time. Optimised for size, they take a quarter less time to compile.
let waiting: Set = [
    "APIClient", "YAML", "Daemon", "Agent", "Builder", "Registry", "Engine", "Images", "Overlay", "Transfers", "Routes",
    "Proxy",
    "Volumes", "Templates", "Compose",
]
// These run once for a user's command, and leave the work on many bytes to other modules. They are not optimised.
let rare: Set = [
    "clusterctl", "Stacks", "Dashboard", "SSH", "Diagnosis", "Provisioning", "Migration", "Logins", "TOML",
]
// Tests spend most of their time in these, so `make test` optimises them too. Their assertions and bounds checks stay on.
let hot: Set = ["Platform", "Store", "Raft", "RaftSimulation"]

func settings(of name: String) -> [SwiftSetting] {
    if hot.contains(name), Context.environment["MARTLET_BUILD"] == "tests" {
        return strict + [.unsafeFlags(["-O", "-assert-config", "Debug"])]
    }
    // Without the last two flags, `assert` would run in a release.
    let flags =
        rare.contains(name) ? ["-Onone", "-assert-config", "Release"] : waiting.contains(name) ? ["-Osize"] : []
    return strict + (flags.isEmpty ? [] : [.unsafeFlags(flags, .when(configuration: .release))])
}

func floor(
    _ name: String, on below: [Target.Dependency], besides files: [String] = [], plugins: [Target.PluginUsage] = []
) -> Target {
    .target(name: name, dependencies: below, exclude: files, swiftSettings: settings(of: name), plugins: plugins)
}

func executable(_ name: String, on below: [Target.Dependency]) -> Target {
    .executableTarget(name: name, dependencies: below, swiftSettings: settings(of: name))
}

func tests(_ name: String, of below: [Target.Dependency], besides files: [String] = []) -> Target {
    .testTarget(name: name, dependencies: below + ["TestSupport"], exclude: files, swiftSettings: strict)
}

func library(_ name: String, pkgConfig: String, debian: String) -> Target {
    .systemLibrary(name: name, path: "Sources/C/\(name)", pkgConfig: pkgConfig, providers: [.apt([debian])])
}

let package = Package(
    name: "martlet",
    products: [
        .executable(name: "clusterd", targets: ["clusterd"]),
        .executable(name: "clusterctl", targets: ["clusterctl"]),
    ],
    targets: [
        // Executables: parse, build, run.
        executable("clusterd", on: ["Daemon", "Volumes", "Names", "Overlay", "Model", "Platform"]),
        executable(
            "clusterctl",
            on: [
                "Dashboard", "Migration", "Provisioning", "Diagnosis", "SSH", "Stacks", "APIClient", "Compose",
                "Policies", "Routes", "Model",
                "DockerAPI", "HTTP", "Templates", "Channels", "Platform",
            ]),

        // One node: roles at run time, access control, both halves of the Engine API.
        floor(
            "Daemon",
            on: [
                "Manager", "Agent", "Builder", "Registry", "Proxy", "Volumes", "Stacks", "Compose", "Raft", "Discovery",
                "Dashboard", "Diagnosis", "Engine", "Access",
                "Images",
                "Names", "Overlay", "Store", "Policies", "HTTP", "Model", "DockerAPI", "Channels", "Platform",
                "CArchive",
            ]),

        // The two sides of the dispatcher protocol; neither imports the other.
        floor(
            "Manager",
            on: [
                "Proxy", "Stacks", "Scheduler", "APIClient", "Compose", "Access", "Overlay", "Routes", "Store",
                "Logins", "Logs", "Policies", "HTTP",
                "Model", "DockerAPI", "Channels", "Transfers", "Templates",
                "Platform",
            ]),
        floor(
            "Agent",
            on: [
                "Proxy", "Volumes", "Engine", "Images", "Logs", "Names", "Overlay", "HTTP", "Model", "DockerAPI",
                "Platform",
            ]),

        // Imports from Docker and Consul.
        floor("Migration", on: ["SSH", "APIClient", "HTTP", "Model", "Transfers", "Platform"]),

        // The web page, and the site that serves it to browsers.
        floor("Dashboard", on: ["HTTP", "Platform"], besides: ["Page"], plugins: ["EmbedPage"]),
        .plugin(name: "EmbedPage", capability: .buildTool(), exclude: ["embed"]),

        // Images from Dockerfiles; the cluster's registry and the sharing of images between nodes; HAProxy and ACME;
        // moves, snapshots, copies and backups of volumes, and CSI; releases of stacks, and deployments from git.
        floor(
            "Builder",
            on: [
                "Engine", "Access", "Images", "HTTP", "GRPC", "Model", "Transfers", "DockerAPI", "Platform", "CLinux",
            ]),
        floor("Registry", on: ["Engine", "Access", "Store", "Images", "HTTP", "Model", "DockerAPI", "Platform"]),
        floor("Proxy", on: ["HTTP", "Model", "Transfers", "Channels", "Platform"]),
        floor(
            "Volumes",
            on: ["Engine", "Images", "HTTP", "GRPC", "Model", "DockerAPI", "Platform", "CLinux", "COpenSSL", "CZstd"]),
        floor(
            "Stacks",
            on: ["APIClient", "Compose", "Access", "Routes", "HTTP", "Model", "DockerAPI", "Transfers", "Platform"]),

        // Passwords, second factors, limits of attempts, and OpenID Connect.
        floor("Logins", on: ["APIClient", "HTTP", "Model", "Transfers", "Platform", "COpenSSL"]),

        // From empty hosts to a cluster, and its upgrades; the checks of `clusterctl doctor`; commands through the user's ssh.
        floor("Provisioning", on: ["Diagnosis", "SSH", "APIClient", "HTTP", "Model", "Platform"]),
        floor("Diagnosis", on: ["APIClient", "HTTP", "Model", "Platform", "CLinux"]),
        floor("SSH", on: ["APIClient", "HTTP", "Model", "Platform"]),

        // Each usable and testable alone; none imports another.
        floor("Raft", on: ["Platform"]),
        floor("Scheduler", on: ["Model", "DockerAPI", "Platform"]),
        floor("Discovery", on: ["Access", "Store", "HTTP", "Transfers", "Model", "DockerAPI", "Platform", "CLinux"]),
        floor(
            "Engine",
            on: [
                "Access", "Images", "Overlay", "Names", "HTTP", "Model", "Transfers", "Channels", "DockerAPI",
                "YAML", "Platform", "CLinux",
            ]),
        floor("APIClient", on: ["Routes", "HTTP", "Model", "DockerAPI", "Channels", "Platform"]),
        floor("Compose", on: ["Policies", "Routes", "Model", "DockerAPI", "YAML", "TOML", "Platform"]),

        // Rights of routes; replicated tables and change feed; images; networks; names; the labels that give services host names.
        floor("Access", on: ["HTTP", "Model", "DockerAPI", "Platform"]),
        floor("Store", on: ["Model", "Platform"]),
        floor("Images", on: ["DockerAPI", "Transfers", "Platform", "CArchive", "CCurl", "CLinux"]),
        floor("Overlay", on: ["Policies", "Model", "Platform", "CLinux"]),
        floor("Names", on: ["Platform"]),
        floor("Routes", on: ["Model", "DockerAPI", "Platform"]),

        // The logs that a node keeps beyond their tasks, and the search in them.
        floor("Logs", on: ["Model", "DockerAPI", "Platform", "CLinux", "CZstd", "CPCRE2"]),

        // The meaning of network policies, for managers and nodes alike.
        floor("Policies", on: ["Model", "Platform"]),

        // HTTP/1.1; calls over HTTP/2; the cluster's objects; what both halves of the Engine API share.
        floor("HTTP", on: ["Channels", "Platform"]),
        floor("GRPC", on: ["Platform"]),
        floor("Model", on: ["DockerAPI", "Templates", "Platform"]),
        floor("DockerAPI", on: ["Templates", "Platform"]),
        // Go's text templates.
        floor("Templates", on: ["Platform"]),

        // Certificates, TLS, and the connections between nodes; requests to other people's servers; YAML and TOML files.
        floor("Channels", on: ["Platform", "COpenSSL"]),
        floor("Transfers", on: ["Platform", "CCurl", "CLinux"]),
        floor("YAML", on: ["Platform", "CYAML"]),
        floor("TOML", on: ["Platform"]),

        // Linux: descriptors, event loop, processes, namespaces, clocks, log, metrics, SQLite, terminal.
        floor("Platform", on: ["CLinux", "CSQLite", "COpenSSL"]),

        // C, header-only.
        .systemLibrary(name: "CLinux", path: "Sources/C/CLinux"),
        library("CSQLite", pkgConfig: "sqlite3", debian: "libsqlite3-dev"),
        library("COpenSSL", pkgConfig: "openssl", debian: "libssl-dev"),
        library("CArchive", pkgConfig: "libarchive", debian: "libarchive-dev"),
        library("CYAML", pkgConfig: "yaml-0.1", debian: "libyaml-dev"),
        library("CZstd", pkgConfig: "libzstd", debian: "libzstd-dev"),
        library("CPCRE2", pkgConfig: "libpcre2-8", debian: "libpcre2-dev"),
        library("CCurl", pkgConfig: "libcurl", debian: "libcurl4-openssl-dev"),

        // Tests mirror sources.
        .target(
            name: "TestSupport", dependencies: ["Channels", "Platform"], path: "Tests/TestSupport",
            swiftSettings: strict),
        .target(
            name: "ContainerTestSupport", dependencies: ["Engine", "Images", "DockerAPI", "Platform", "TestSupport"],
            path: "Tests/ContainerTestSupport", swiftSettings: strict),
        tests("PlatformTests", of: ["Platform", "CLinux"]),
        tests("ChannelsTests", of: ["Channels", "Platform"]),
        tests("DockerAPITests", of: ["DockerAPI", "Platform"]),
        tests("TemplatesTests", of: ["Templates"]),
        tests("YAMLTests", of: ["YAML"]),
        tests("TOMLTests", of: ["TOML", "Platform"], besides: ["describe.py"]),
        tests("ModelTests", of: ["Model", "DockerAPI", "Platform"]),
        tests("HTTPTests", of: ["HTTP", "DockerAPI", "Channels", "Platform"]),
        tests("GRPCTests", of: ["GRPC", "Platform"]),
        tests("AccessTests", of: ["Access", "DockerAPI"]),
        tests("StoreTests", of: ["Store", "Model", "Platform"]),
        // One seed, one history: the simulator that RaftTests runs, and the program that runs it alone.
        .target(
            name: "RaftSimulation", dependencies: ["Raft", "Platform"], path: "Tests/RaftSimulation",
            swiftSettings: settings(of: "RaftSimulation")),
        .executableTarget(
            name: "raft-simulate", dependencies: ["RaftSimulation"], path: "Tests/raft-simulate",
            swiftSettings: strict),
        tests("RaftTests", of: ["Raft", "Platform", "RaftSimulation", "raft-simulate"], besides: ["Scenarios"]),
        tests("SchedulerTests", of: ["Scheduler", "Model", "DockerAPI", "Platform"]),
        tests("DiscoveryTests", of: ["Discovery", "Store", "HTTP", "Model", "DockerAPI", "Platform", "CLinux"]),
        tests("LogsTests", of: ["Logs", "Model", "DockerAPI", "Platform"]),
        tests("PoliciesTests", of: ["Policies", "Model", "Platform"]),
        tests("OverlayTests", of: ["Overlay", "Policies", "Model", "Platform", "CLinux"]),
        tests("RoutesTests", of: ["Routes", "Model", "DockerAPI", "Platform"]),
        tests("ProxyTests", of: ["Proxy", "Transfers", "Model", "Channels", "Platform"], besides: ["haproxy.cfg"]),
        tests("VolumesTests", of: ["Volumes", "Engine", "GRPC", "HTTP", "Model", "Platform"]),
        tests(
            "StacksTests", of: ["Stacks", "APIClient", "Compose", "HTTP", "Model", "Platform"], besides: ["Golden"]),
        tests("LoginsTests", of: ["Logins", "APIClient", "HTTP", "Model", "Transfers", "Channels", "Platform"]),
        tests("SSHTests", of: ["SSH", "Platform"]),
        tests("MigrationTests", of: ["Migration", "APIClient", "HTTP", "Model", "Platform"]),
        tests("DiagnosisTests", of: ["Diagnosis", "Platform"]),
        tests("ProvisioningTests", of: ["Provisioning", "Diagnosis", "APIClient", "Model", "Platform"]),
        tests("DashboardTests", of: ["Dashboard", "HTTP", "Platform"]),
        tests("ComposeTests", of: ["Compose", "Model", "DockerAPI", "Platform"]),
        // The DNS server alone, for `make bench-names`.
        .executableTarget(
            name: "serve-names", dependencies: ["Names", "Platform"], path: "Tests/serve-names", swiftSettings: strict),
        tests("NamesTests", of: ["clusterd", "Names", "Agent", "Model", "Platform", "CArchive", "CLinux"]),
        tests(
            "ImagesTests",
            of: [
                "Images", "Engine", "ContainerTestSupport", "HTTP", "Transfers", "DockerAPI", "Channels", "Platform",
                "CArchive", "CLinux",
            ]),
        tests(
            "EngineTests",
            of: [
                "Engine", "Access", "Images", "ContainerTestSupport", "HTTP", "Channels", "DockerAPI", "Platform",
                "CArchive", "CLinux",
            ]),
        tests(
            "BuilderTests",
            of: [
                "Builder", "Engine", "Access", "Images", "ContainerTestSupport", "HTTP", "GRPC", "DockerAPI",
                "Platform",
            ]),
        tests(
            "RegistryTests",
            of: [
                "Registry", "Engine", "Images", "ContainerTestSupport", "HTTP", "Model", "DockerAPI", "Platform",
                "CLinux",
            ]),
        tests(
            "AgentTests",
            of: [
                "Agent", "Engine", "Images", "ContainerTestSupport", "Model", "DockerAPI", "Platform", "CArchive",
                "CLinux",
            ]),
        tests(
            "ManagerTests",
            of: [
                "Daemon", "Manager", "Agent", "Engine", "Images", "Raft", "RaftSimulation", "Scheduler", "Store",
                "Policies", "Proxy", "Volumes", "Stacks", "APIClient", "Compose", "HTTP", "Model", "DockerAPI",
                "Logins", "Channels",
                "Transfers", "Platform",
            ]),
        tests(
            "DaemonTests",
            of: [
                "Daemon", "Manager", "Agent", "Registry", "Discovery", "Engine", "Access", "Images",
                "ContainerTestSupport",
                "Names", "Raft",
                "RaftSimulation", "Store", "HTTP", "Model", "DockerAPI", "Channels", "Platform",
            ], besides: ["Golden", "Access/rights.txt"]),
        tests(
            "ClusterctlTests",
            of: [
                "clusterctl", "Stacks", "APIClient", "Compose", "Discovery", "Templates", "Store", "Model", "DockerAPI",
                "HTTP",
                "Channels", "Platform",
            ]),
        // Nodes without hosts, for `make bench-scale`.
        .executableTarget(
            name: "simulate-agents", dependencies: ["Daemon", "HTTP", "Model", "Channels", "Platform"],
            path: "Tests/simulate-agents", swiftSettings: strict),
        tests("RepositoryTests", of: []),
        // The built programs on hosts of their own.
        tests("StoryTests", of: ["clusterd", "clusterctl", "Platform"]),
    ]
)

// The programs alone, both in one go: what `make` builds for the demo, a release and the package.
if Context.environment["MARTLET_BUILD"] == "programs" {
    package.targets.removeAll { $0.isTest || $0.path?.hasPrefix("Tests/") == true }
}

// Only the named test targets and what they depend on, for `make check`: MARTLET_TESTS='RaftTests StoreTests'.
if let names = Context.environment["MARTLET_TESTS"]?.split(separator: " ") {
    var needed: Set<String> = ["EmbedPage"]
    var pending = names.map(String.init)
    while let name = pending.popLast() {
        guard needed.insert(name).inserted else { continue }
        for case .byNameItem(let below, _) in package.targets.first(where: { $0.name == name })?.dependencies ?? [] {
            pending.append(below)
        }
    }
    package.targets.removeAll { !needed.contains($0.name) }
    package.products.removeAll { !needed.contains($0.name) }
}
