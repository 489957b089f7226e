import Platform

/// A task's initialization of an empty volume or bind mount, as its node reports it.
///
/// Images of databases skip their initialization once the directory has files. A second start would be healthy on incomplete data.
public struct FirstStart: Codable, Sendable, Equatable {
    /// How far a first start has come. One that has finished is not reported.
    public enum State: String, Codable, Sendable {
        /// The task is initializing its data.
        case running
        /// It has stopped before it was done, and has left files. The node rejects later tasks until a user has chosen.
        case failed
    }

    /// What a user can do with the files of a failed first start.
    package enum Choice: String, CaseIterable {
        case accept, discard

        fileprivate static let prefix = "first-start:"

        /// The choice in the form that the managers store and pass to the node. It applies only to the files of this task.
        package func replacement(of source: String, taskID: String) -> VolumeReplacement {
            VolumeReplacement(of: source, by: "\(Self.prefix)\(rawValue):\(FirstStart.short(taskID))", copies: false)
        }
    }

    /// The characters of a task's ID by which a choice names it.
    package static let idLength = 12

    public var state: State
    /// The task that began it. A rejected task names its predecessor.
    public var taskID: String
    /// The name of the volume, or the source of the bind mount.
    public var source: String

    package init(_ state: State, taskID: String, source: String) {
        self.state = state
        self.taskID = taskID
        self.source = source
    }

    /// `the volume shop_db` or `the directory /srv/db`
    package var place: String { "the \(NodeVolume.isFolder(source) ? "directory" : "volume") \(source)" }

    /// The sentence about a failed first start of a service.
    package func problem(of service: String) -> String {
        "the first start of \(service) did not finish, and has left incomplete data in \(place)"
    }

    /// The commands for a failed first start.
    ///
    /// - Parameter restarting: a task of the service, if that keeps trying. It would repeat the failure before the correction arrives.
    package func advice(restarting: ClusterTask?) -> String {
        let stop = restarting.flatMap { task in
            task.labels?[StackLabel.name].map {
                "'clusterctl stack stop \($0) \(task.serviceName.after(bytes: $0 + "_") ?? task.serviceName[...])' and "
            }
        }
        let operands = "\(source.contains(byte: " ") ? "\"\(source)\"" : source) \(Self.short(taskID))"
        return
            "To delete that data and start over, run \(stop ?? "")'clusterctl volume resolve --discard \(operands)'. "
            + "To use it as it is, run 'clusterctl volume resolve --accept \(operands)'. Then deploy again"
    }

    /// The user's last decision about these files.
    package func choice(among replacements: [VolumeReplacement]) -> Choice? {
        replacements.compactMap { given in
            Choice.allCases.first { $0.replacement(of: source, taskID: taskID).next == given.next }
        }.last
    }

    private static func short(_ taskID: String) -> Substring { taskID.prefix(idLength) }

    enum CodingKeys: String, CodingKey {
        case state = "State"
        case taskID = "TaskID"
        case source = "Source"
    }
}

extension VolumeReplacement {
    /// Whether it is a `FirstStart.Choice`, and names no other place.
    package var resolvesFirstStart: Bool { next.hasPrefix(bytes: FirstStart.Choice.prefix) }
}

extension ClusterTask {
    /// The first start that the task is running now.
    package var runningFirstStart: FirstStart? {
        status.containerStatus?.firstStart.flatMap { $0.state == .running && !status.state.isTerminal ? $0 : nil }
    }

    /// The failed first start with which the task has ended, or for which it was rejected.
    package var failedFirstStart: FirstStart? {
        status.containerStatus?.firstStart.flatMap { $0.state == .failed && status.state.isTerminal ? $0 : nil }
    }
}
