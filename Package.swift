// swift-tools-version: 6.2
import PackageDescription

// The folders of Sources from top to bottom, as ARCHITECTURE.md draws them. A module imports only modules that stand after it.
let sources: [[Target]] = [
    // The command line.
    folder(
        "clusterctl",
        executable(
            "clusterctl",
            on: [
                "Dashboard", "Provisioning", "Importers", "Doctor", "SSH", "Stacks", "Compose", "Dockerfile",
                "APIClient", "RouteLabels", "NetworkPolicy", "Model", "DockerAPI", "HTTP", "Channels", "GoTemplate",
                "Platform",
            ])),
    // The daemon: the roles of one node, access control, and both halves of the Engine API.
    folder(
        "clusterd",
        executable("clusterd", on: ["Daemon", "Volumes", "Overlay", "DNS", "Model", "Platform"]),
        module(
            "Daemon",
            on: [
                "Dashboard", "Doctor", "Manager", "Monitoring", "Backups", "Users", "ControlAPI", "Dispatcher",
                "Planning", "Agent", "Stacks", "Compose", "Builder", "Registry", "Volumes", "Engine", "Images", "Proxy",
                "Overlay", "Discovery", "DNS", "Raft", "APIClient", "Access", "Store", "NetworkPolicy", "Model",
                "DockerAPI", "HTTP", "Channels", "Platform",
            ])),
    // The web page, and the site that serves it.
    folder("Dashboard", module("Dashboard", on: ["HTTP", "Platform"], besides: ["Page"], plugins: ["EmbedFiles"])),
    // Work on hosts through the user's ssh.
    folder(
        "Hosts",
        module("Provisioning", on: ["Doctor", "SSH", "APIClient", "Model", "HTTP", "Platform"]),
        module("Importers", on: ["SSH", "APIClient", "Model", "HTTP", "Curl", "Platform"]),
        module("Doctor", on: ["APIClient", "Model", "HTTP", "Platform", "CLinux"]),
        module("SSH", on: ["APIClient", "Model", "HTTP", "Platform"])),
    // Decides what runs where.
    folder(
        "Manager",
        module(
            "Manager",
            on: [
                "Monitoring", "Releases", "Backups", "Users", "ControlAPI", "Dispatcher", "Reconciliation",
                "DataPlanning", "Planning",
                "Proxy", "Store", "Model", "DockerAPI", "HTTP", "Channels", "Platform",
            ]),
        // The features. The core imports none of them.
        module(
            "Monitoring",
            on: [
                "Releases", "Backups", "ControlAPI", "Dispatcher", "Planning", "Compose", "LogStore", "Proxy",
                "APIClient", "Access", "Store", "Model", "DockerAPI", "HTTP", "Curl", "GoTemplate", "Platform",
            ]),
        module(
            "Releases",
            on: [
                "Backups", "ControlAPI", "Dispatcher", "DataPlanning", "Planning", "Stacks", "Compose", "Scheduler",
                "Discovery",
                "APIClient", "Access", "Store", "RouteLabels", "NetworkPolicy", "Model", "DockerAPI", "HTTP",
                "Channels", "Platform",
            ]),
        module(
            "Backups",
            on: [
                "ControlAPI", "Dispatcher", "DataPlanning", "Planning", "Stacks", "Compose", "Scheduler", "Discovery",
                "APIClient",
                "Access", "Store", "NetworkPolicy", "Model", "DockerAPI", "HTTP", "Platform",
            ]),
        module(
            "Users",
            on: [
                "Logins", "ControlAPI", "Dispatcher", "Planning", "Compose", "Access", "Store", "Model", "DockerAPI",
                "HTTP", "Channels", "Curl", "Platform",
            ]),
        module("Logins", on: ["APIClient", "Model", "HTTP", "Curl", "Platform", "COpenSSL"]),
        // The core.
        module(
            "ControlAPI",
            on: [
                "Dispatcher", "Balancing", "Reconciliation", "DataPlanning", "Planning", "Stacks", "Compose", "Proxy",
                "Scheduler", "APIClient", "Access",
                "Store",
                "RouteLabels", "NetworkPolicy", "Model", "DockerAPI", "HTTP", "Channels", "Platform",
            ]),
        module(
            "Dispatcher",
            on: [
                "Balancing", "DataPlanning", "Planning", "Proxy", "Overlay", "Store", "RouteLabels", "NetworkPolicy",
                "Model",
                "DockerAPI", "HTTP", "Channels", "Platform",
            ]),
        module("Reconciliation", on: ["DataPlanning", "Planning", "Store", "Model", "Platform"]),
        module("DataPlanning", on: ["Planning", "Store", "Model", "DockerAPI", "HTTP", "Platform"]),
        module("Balancing", on: ["Planning", "Scheduler", "Store", "Model", "Platform"]),
        module(
            "Planning",
            on: [
                "Overlay", "Scheduler", "Store", "RouteLabels", "NetworkPolicy", "Model", "DockerAPI", "HTTP",
                "Platform",
            ])),
    // Runs the tasks of this node.
    folder(
        "Agent",
        module(
            "Agent",
            on: [
                "Volumes", "Engine", "Images", "LogStore", "Proxy", "Overlay", "DNS", "Model", "DockerAPI", "HTTP",
                "Platform",
            ])),
    // From Compose files and repositories to releases.
    folder(
        "Stacks",
        module(
            "Stacks",
            on: [
                "Compose", "Dockerfile", "APIClient", "Access", "RouteLabels", "Model", "DockerAPI", "HTTP", "Curl",
                "Platform",
            ], plugins: ["EmbedFiles"]),
        module("Compose", on: ["RouteLabels", "NetworkPolicy", "Model", "DockerAPI", "YAML", "TOML", "Platform"])),
    // The containers of one node, with their images, volumes and logs.
    folder(
        "Containers",
        module(
            "Builder",
            on: [
                "Engine", "Images", "Dockerfile", "Access", "Model", "DockerAPI", "HTTP", "GRPC", "Curl", "Platform",
                "CLinux",
            ]),
        module("Registry", on: ["Engine", "Images", "Access", "Store", "Model", "DockerAPI", "HTTP", "Platform"]),
        module(
            "Volumes",
            on: ["Engine", "Images", "Model", "DockerAPI", "HTTP", "GRPC", "Platform", "CLinux", "COpenSSL", "CZstd"]),
        module(
            "Engine",
            on: [
                "Images", "Overlay", "DNS", "Access", "Model", "DockerAPI", "HTTP", "Channels", "Curl", "YAML",
                "Platform", "CLinux",
            ]),
        module("Images", on: ["DockerAPI", "Curl", "Platform", "CLinux", "CArchive", "CCurl", "CZstd"]),
        module("Dockerfile", on: ["DockerAPI", "Platform"]),
        module("LogStore", on: ["Model", "DockerAPI", "Platform", "CLinux", "CZstd", "CPCRE2"])),
    // HAProxy and ACME.
    folder(
        "Proxy",
        module(
            "Proxy", on: ["Model", "HTTP", "Channels", "Curl", "Platform", "CLinux"], besides: ["Scripts"],
            plugins: ["EmbedFiles"])),
    // Networks between hosts.
    folder("Overlay", module("Overlay", on: ["NetworkPolicy", "Model", "Platform", "CLinux"])),
    // Keys, the catalog and Consul's API; DNS.
    folder(
        "Discovery",
        module(
            "Discovery",
            on: ["Access", "Store", "Model", "DockerAPI", "HTTP", "Curl", "Platform", "CLinux", "CArchive"]),
        module("DNS", on: ["Platform"])),
    // Chooses nodes for tasks.
    folder("Scheduler", module("Scheduler", on: ["Model", "DockerAPI", "Platform"])),
    // Consensus.
    folder("Raft", module("Raft", on: ["Platform"])),
    // The cluster's objects, their tables, and the meaning of their labels.
    folder(
        "State",
        module("APIClient", on: ["RouteLabels", "Model", "DockerAPI", "HTTP", "Channels", "Platform"]),
        module("Access", on: ["Model", "DockerAPI", "HTTP", "Platform"]),
        module("Store", on: ["Model", "Platform"]),
        module("RouteLabels", on: ["Model", "DockerAPI", "Platform"]),
        module("NetworkPolicy", on: ["Model", "Platform"]),
        module("Model", on: ["DockerAPI", "GoTemplate", "Platform"]),
        module("DockerAPI", on: ["GoTemplate", "Platform"])),
    // Linux, protocols, file formats, and the connections between nodes.
    folder(
        "Base",
        module("HTTP", on: ["Channels", "Platform"]),
        module("GRPC", on: ["Platform", "CNghttp2"]),
        module("Channels", on: ["Platform", "COpenSSL"]),
        module("Curl", on: ["Platform", "CLinux", "CCurl"]),
        module("YAML", on: ["Platform", "CYAML"]),
        module("TOML", on: ["Platform"]),
        module("GoTemplate", on: ["Platform"]),
        module("Platform", on: ["CLinux", "CSQLite", "COpenSSL"])),
    // Headers of C libraries.
    [
        library("CLinux"),
        library("CSQLite", pkgConfig: "sqlite3", debian: "libsqlite3-dev"),
        library("COpenSSL", pkgConfig: "openssl", debian: "libssl-dev"),
        library("CArchive", pkgConfig: "libarchive", debian: "libarchive-dev"),
        library("CYAML", pkgConfig: "yaml-0.1", debian: "libyaml-dev"),
        library("CZstd", pkgConfig: "libzstd", debian: "libzstd-dev"),
        library("CPCRE2", pkgConfig: "libpcre2-8", debian: "libpcre2-dev"),
        library("CNghttp2", pkgConfig: "libnghttp2", debian: "libnghttp2-dev"),
        library("CCurl", pkgConfig: "libcurl", debian: "libcurl4-openssl-dev"),
    ],
    [.plugin(name: "EmbedFiles", capability: .buildTool(), exclude: ["embed"])],
]

// Tests has the same folders where a folder of Sources has several test targets.
let testTargets: [[Target]] = [
    testFolder(
        nil,
        tests("RepositoryTests", of: []),
        // The built programs on hosts of their own.
        tests("StoryTests", of: ["clusterctl", "clusterd", "Platform"]),
        tests(
            "ClusterctlTests",
            of: [
                "clusterctl", "Stacks", "Compose", "Discovery", "APIClient", "Store", "Model", "DockerAPI", "HTTP",
                "Channels", "GoTemplate", "Platform",
            ]),
        tests(
            "DaemonTests",
            of: [
                "Daemon", "Manager", "Dispatcher", "Planning", "Agent", "Registry", "Engine", "Images", "Overlay",
                "Discovery", "DNS", "Raft", "Access", "Store", "Model", "HTTP", "Channels", "Platform",
                "ContainerTestSupport", "RaftSimulation",
            ], besides: ["Golden", "Access/rights.txt"]),
        tests("DashboardTests", of: ["Dashboard", "HTTP", "Platform"]),
        tests(
            "AgentTests", of: ["Agent", "Engine", "Images", "Model", "DockerAPI", "Platform", "ContainerTestSupport"]),
        tests("ProxyTests", of: ["Proxy", "Model", "HTTP", "Channels", "Curl", "Platform"], besides: ["haproxy.cfg"]),
        tests("OverlayTests", of: ["Overlay", "NetworkPolicy", "Model", "Platform", "CLinux"]),
        tests("SchedulerTests", of: ["Scheduler", "Model", "DockerAPI", "Platform"]),
        helper("TestSupport", on: ["Channels", "Platform"])),
    testFolder(
        "Hosts",
        tests("ProvisioningTests", of: ["Provisioning", "Doctor", "APIClient", "Model", "Platform"]),
        tests("ImportersTests", of: ["Importers", "APIClient", "Model", "HTTP", "Platform"]),
        tests("DoctorTests", of: ["Doctor", "Model", "Platform"]),
        tests("SSHTests", of: ["SSH", "Platform"])),
    testFolder(
        "Manager",
        tests(
            "ManagerTests",
            of: [
                "Daemon", "Manager", "Backups", "ControlAPI", "Dispatcher", "Reconciliation", "DataPlanning",
                "Planning", "Agent", "Volumes", "Engine",
                "Images", "Raft", "Store", "Model", "DockerAPI", "HTTP", "Platform", "ManagerTestSupport",
                "RaftSimulation",
            ]),
        tests(
            "MonitoringTests",
            of: [
                "Monitoring", "Releases", "Backups", "ControlAPI", "Dispatcher", "Planning", "Proxy", "APIClient",
                "Store", "Model", "HTTP", "Channels", "Curl", "Platform", "ManagerTestSupport",
            ]),
        tests(
            "ReleasesTests",
            of: [
                "Daemon", "Monitoring", "Releases", "Backups", "ControlAPI", "Dispatcher", "Reconciliation",
                "DataPlanning", "Planning", "Stacks",
                "Compose", "Discovery", "APIClient", "Store", "RouteLabels", "Model", "HTTP", "Platform",
                "ManagerTestSupport",
            ]),
        tests(
            "BackupsTests",
            of: [
                "Monitoring", "Releases", "Backups", "ControlAPI", "Dispatcher", "DataPlanning", "Planning", "Store",
                "Model",
                "DockerAPI", "HTTP", "Platform", "ManagerTestSupport",
            ]),
        tests(
            "UsersTests",
            of: [
                "Manager", "Users", "Logins", "ControlAPI", "Dispatcher", "APIClient", "Store", "Model", "HTTP", "Curl",
                "Platform", "ManagerTestSupport",
            ]),
        tests("LoginsTests", of: ["Logins", "APIClient", "Platform"]),
        tests(
            "ControlAPITests",
            of: [
                "Manager", "Monitoring", "Releases", "Backups", "ControlAPI", "Dispatcher", "Planning", "Store",
                "NetworkPolicy", "Model", "DockerAPI", "HTTP", "Channels", "Platform", "ManagerTestSupport",
            ]),
        tests(
            "DispatcherTests",
            of: [
                "Manager", "Users", "ControlAPI", "Dispatcher", "Reconciliation", "Planning", "Proxy", "Store", "Model",
                "DockerAPI",
                "HTTP", "Channels", "Platform", "ManagerTestSupport",
            ]),
        tests(
            "PlanningTests",
            of: [
                "Monitoring", "ControlAPI", "Dispatcher", "Balancing", "Reconciliation", "DataPlanning", "Planning",
                "Volumes", "Engine", "Store",
                "Model",
                "DockerAPI", "HTTP", "Platform", "ManagerTestSupport",
            ]),
        helper(
            "ManagerTestSupport",
            on: [
                "Manager", "Monitoring", "Releases", "Backups", "ControlAPI", "Dispatcher", "Balancing",
                "Reconciliation", "DataPlanning", "Planning",
                "Stacks",
                "Compose", "APIClient", "Store", "Model", "DockerAPI", "HTTP", "Platform", "TestSupport",
            ]),
        // Days of real workloads, for `make bench-placement`.
        tool(
            "replay-placement", on: ["Balancing", "Reconciliation", "Planning", "Raft", "Store", "Model", "Platform"]),
        // Nodes without hosts, for `make bench-scale`.
        tool("simulate-agents", on: ["Daemon", "Model", "HTTP", "Channels", "Platform"])),
    testFolder(
        "Stacks",
        tests(
            "StacksTests", of: ["Stacks", "Compose", "Dockerfile", "APIClient", "Model", "HTTP", "Platform"],
            besides: ["Golden"]),
        tests("ComposeTests", of: ["Compose", "Model", "DockerAPI", "Platform"])),
    testFolder(
        "Containers",
        tests(
            "BuilderTests",
            of: [
                "Builder", "Engine", "Images", "Dockerfile", "Access", "DockerAPI", "HTTP", "GRPC", "Platform",
                "ContainerTestSupport",
            ]),
        tests(
            "RegistryTests",
            of: [
                "Registry", "Engine", "Images", "Model", "DockerAPI", "HTTP", "Platform", "CLinux",
                "ContainerTestSupport",
            ]),
        tests("VolumesTests", of: ["Volumes", "Engine", "Model", "HTTP", "GRPC", "Platform", "ContainerTestSupport"]),
        tests(
            "EngineTests",
            of: [
                "Engine", "Images", "DNS", "Access", "Model", "DockerAPI", "HTTP", "Channels", "Platform", "CLinux",
                "ContainerTestSupport",
            ]),
        tests(
            "ImagesTests",
            of: [
                "Engine", "Images", "DockerAPI", "HTTP", "Curl", "Platform", "CLinux", "CArchive",
                "ContainerTestSupport",
            ]),
        tests("DockerfileTests", of: ["Dockerfile", "DockerAPI"]),
        tests("LogStoreTests", of: ["LogStore", "Model", "DockerAPI", "Platform"]),
        helper("ContainerTestSupport", on: ["Engine", "Images", "DockerAPI", "Platform", "TestSupport"])),
    testFolder(
        "Discovery",
        tests("DiscoveryTests", of: ["Discovery", "Store", "Model", "DockerAPI", "HTTP", "Platform", "CLinux"]),
        tests("DNSTests", of: ["clusterd", "Agent", "DNS", "Model", "DockerAPI", "Platform"]),
        // The DNS server alone, for `make bench-names`.
        tool("serve-names", on: ["DNS", "Platform"])),
    testFolder(
        "Raft",
        tests("RaftTests", of: ["Raft", "Platform", "RaftSimulation", "raft-simulate"], besides: ["Scenarios"]),
        // The simulator that RaftTests runs, and the program that runs it alone.
        helper("RaftSimulation", on: ["Raft", "Platform"]),
        tool("raft-simulate", on: ["RaftSimulation"])),
    testFolder(
        "State",
        tests("AccessTests", of: ["Access", "DockerAPI", "HTTP"]),
        tests("StoreTests", of: ["Store", "Model", "Platform"]),
        tests("RouteLabelsTests", of: ["RouteLabels", "Model", "Platform"]),
        tests("NetworkPolicyTests", of: ["NetworkPolicy", "Model", "Platform"]),
        tests("ModelTests", of: ["Model", "DockerAPI", "Platform"]),
        tests("DockerAPITests", of: ["DockerAPI", "Platform"])),
    testFolder(
        "Base",
        tests("HTTPTests", of: ["HTTP", "Channels", "Platform"]),
        tests("GRPCTests", of: ["GRPC", "Platform"]),
        tests("ChannelsTests", of: ["Channels", "Platform"]),
        tests("YAMLTests", of: ["YAML"]),
        tests("TOMLTests", of: ["TOML", "Platform"], besides: ["describe.py"]),
        tests("GoTemplateTests", of: ["GoTemplate"]),
        tests("PlatformTests", of: ["Platform", "CLinux"])),
]

let package = Package(
    name: "martlet",
    products: [
        .executable(name: "clusterd", targets: ["clusterd"]),
        .executable(name: "clusterctl", targets: ["clusterctl"]),
    ],
    targets: Array((sources + testTargets).joined())
)

// The programs alone, both in one go: what `make` builds for the demo, a release and the package.
if Context.environment["MARTLET_BUILD"] == "programs" {
    package.targets.removeAll { $0.path?.hasPrefix("Tests/") == true }
}

// Only the named test targets and what they depend on, for `make check`: MARTLET_TESTS='RaftTests StoreTests'.
if let names = Context.environment["MARTLET_TESTS"]?.split(separator: " ") {
    var needed: Set<String> = ["EmbedFiles"]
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

/// A folder with one module is that module. In other folders, each module has a folder of its name.
func folder(_ name: String, _ modules: Target...) -> [Target] {
    for module in modules { module.path = modules.count == 1 ? "Sources/\(name)" : "Sources/\(name)/\(module.name)" }
    return modules
}

func testFolder(_ name: String?, _ targets: Target...) -> [Target] {
    for target in targets { target.path = ["Tests", name, target.name].compactMap(\.self).joined(separator: "/") }
    return targets
}

func module(
    _ name: String, on below: [Target.Dependency], besides files: [String] = [], plugins: [Target.PluginUsage] = []
) -> Target {
    .target(name: name, dependencies: below, exclude: files, swiftSettings: settings(of: name), plugins: plugins)
}

func executable(_ name: String, on below: [Target.Dependency]) -> Target {
    .executableTarget(name: name, dependencies: below, swiftSettings: settings(of: name))
}

func library(_ name: String, pkgConfig: String? = nil, debian: String? = nil) -> Target {
    .systemLibrary(
        name: name, path: "Sources/Base/C/\(name)", pkgConfig: pkgConfig, providers: debian.map { [.apt([$0])] })
}

func tests(_ name: String, of below: [Target.Dependency], besides files: [String] = []) -> Target {
    .testTarget(name: name, dependencies: below + ["TestSupport"], exclude: files, swiftSettings: settings(of: name))
}

/// A module that only tests use.
func helper(_ name: String, on below: [Target.Dependency]) -> Target { module(name, on: below) }

/// A program that only tests and benchmarks use.
func tool(_ name: String, on below: [Target.Dependency]) -> Target { executable(name, on: below) }

func settings(of name: String) -> [SwiftSetting] {
    var strict: [SwiftSetting] = [
        .swiftLanguageMode(.v6),
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .enableUpcomingFeature("InternalImportsByDefault"),
    ]
    // Only CI and contributors ask for this. A new warning of a newer Swift must not fail a user's build.
    if Context.environment["MARTLET_WARNINGS"] == "errors" { strict.insert(.treatAllWarnings(as: .error), at: 1) }
    // These wait for other programs, disks and networks most of the time. Optimised for size, they take a quarter less time to compile.
    let waiting: Set = [
        "APIClient", "YAML", "Daemon", "Agent", "Builder", "Registry", "Engine", "Images", "Overlay", "Curl",
        "RouteLabels", "Proxy", "Volumes", "GoTemplate", "Compose", "Manager", "Monitoring", "Releases", "Backups",
        "Users", "ControlAPI",
    ]
    // These run once for a user's command, and leave the work on many bytes to other modules. They are not optimised.
    let rare: Set = [
        "clusterctl", "Stacks", "Dashboard", "SSH", "Doctor", "Provisioning", "Importers", "Logins", "TOML",
        "Dockerfile",
    ]
    // Tests spend most of their time in these, so `make test` optimises them too. Their assertions and bounds checks stay on.
    let hot: Set = ["Platform", "Store", "Raft", "RaftSimulation"]

    if hot.contains(name), Context.environment["MARTLET_BUILD"] == "tests" {
        return strict + [.unsafeFlags(["-O", "-assert-config", "Debug"])]
    }
    // Without the last two flags, `assert` would run in a release.
    let flags =
        rare.contains(name) ? ["-Onone", "-assert-config", "Release"] : waiting.contains(name) ? ["-Osize"] : []
    return strict + (flags.isEmpty ? [] : [.unsafeFlags(flags, .when(configuration: .release))])
}
