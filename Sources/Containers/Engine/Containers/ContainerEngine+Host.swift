/// Abilities of the host, as in `GET /info`.
extension ContainerEngine {
    /// The OCI runtimes of this node, with their path and version. The default is the first.
    public nonisolated var runtimeDescriptions: [(name: String, description: String)] {
        runtimes.all.filter { runtimes.problems[$0.name] == nil }.map { ($0.name, "\($0.path) (\($0.version))") }
    }

    /// Whether the kernel limits the swap that a container uses.
    public nonisolated var limitsSwap: Bool { cgroups.limitsSwap }

    /// The default confinement of containers: `name=seccomp,profile=builtin`.
    public nonisolated var securityFeatures: [String] {
        (appArmor?.hasUsualProfile == true ? ["name=apparmor"] : []) + ["name=seccomp,profile=builtin"]
            + (configuration.requiresUserNamespace ? ["name=userns"] : [])
    }
}
