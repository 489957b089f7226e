package import Model

/// What the agent tells the engine about a task, for the case that its container is a database server. Stored with the container.
package struct DatabaseRules: Codable, Sendable {
    /// Whether another server may run on its files.
    package var allowsSharing = false
    /// The IDs of other containers that allow that. Those of earlier versions have no rules of their own.
    package var sharingContainers: [String] = []
    /// Whether its slot is expected to find the same data each time. False for jobs, one-time commands, restore tests and caches.
    package var keepsData = false
    /// Whether it is a command of `stack run`.
    package var isOneTimeCommand = false
    /// See `TaskData.acceptsAnyData`.
    package var acceptsAnyData = false
    /// See `TaskData.choices`.
    package var choices: [VolumeReplacement] = []
    /// See `TaskData.stackServices`.
    package var stackServices: [String]?
    /// See `TaskData.renamedData`.
    package var renamedData: ClusterVolume.Use?

    /// Set by the engine: the directories that it copies before the first start.
    var copies: [Copy] = []
    /// Set by the engine: the slot of the renamed service that this one succeeds.
    var renamedSlot: String?

    struct Copy: Codable, Sendable, Equatable {
        var from: DatabaseDirectory
        var to: DatabaseDirectory
    }

    package init() {}
}
