/// Changes of a container's configuration that give it a device: `containerEdits` of the CDI specification.
struct ContainerEdits: Sendable, Equatable {
    /// A device file.
    struct Node: Sendable, Equatable {
        /// In the container.
        var path: String
        /// Nil is the same path.
        var hostPath: String?
        /// `c`, `b` or `p`. This and the numbers are those of the host's file where they are left out.
        var type: String?
        var major: Int64?
        var minor: Int64?
        /// Permission bits.
        var mode: UInt32?
        var userID: UInt32?
        var groupID: UInt32?
        /// What processes may do with it: some of `rwm`; empty for nothing.
        var access = "rwm"
    }

    /// Mounts something of the host, or a file system.
    struct Mount: Sendable, Equatable {
        var source: String
        /// In the container.
        var target: String
        var type: String?
        var options: [String]
    }

    /// A program that the runtime calls at a moment of the container's life.
    struct Hook: Sendable, Equatable {
        /// `createContainer`
        var event: String
        var program: RuntimeConfiguration.Hook
    }

    /// `NAME=value`
    var environment: [String] = []
    var nodes: [Node] = []
    /// Further devices that processes may use, without a file of their own.
    var rules: [RuntimeResources.Device] = []
    var mounts: [Mount] = []
    var hooks: [Hook] = []
    /// Groups of the container's first process.
    var groups: [UInt32] = []
    /// Why no container can have it, if something is asked for that this version does not do.
    var refusal: String?
}
