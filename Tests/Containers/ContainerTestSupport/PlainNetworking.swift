import Platform

@testable package import Engine

/// An engine's networking without networks: only `host` and `none`.
package struct PlainNetworking: StandaloneNetworking {
    package init() {}

    package func attach(_ record: ContainerRecord) async throws -> ContainerNetwork {
        let mode = record.specification.standalone?.networkMode ?? "none"
        switch mode {
        case "host":
            return ContainerNetwork(
                namespacePath: nil, hosts: (try? Files.readText("/etc/hosts", limit: 1 << 20)) ?? "",
                resolverConfiguration: (try? Files.readText("/etc/resolv.conf", limit: 1 << 20)) ?? "")
        case "none":
            return ContainerNetwork(
                namespacePath: nil, hosts: "127.0.0.1\tlocalhost\n::1\tlocalhost\n", resolverConfiguration: "",
                isIsolated: true)
        default: throw EngineError(.unsupported, "network mode \(mode.prefix(80)) is not supported by this node")
        }
    }

    package func detach(_ id: String) async throws {}
    package func rename(_ id: String, to name: String) async {}
    package func adopt(_ running: [ContainerRecord]) async throws {}
}
