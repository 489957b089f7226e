package import Model
package import Store

/// An object that policies can choose by its labels.
package protocol LabelledObject: ClusterObject {
    /// The kind's name in access rules.
    static var accessKind: AccessPolicy.Kind { get }

    /// The labels that count for who may do what: for a node, none that it reports itself.
    func accessLabels(in snapshot: Snapshot) -> [String: String]
}

extension Service: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .service }
    package func accessLabels(in snapshot: Snapshot) -> [String: String] { spec.labels ?? [:] }
}

extension ClusterTask: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .task }
    /// The labels of its service; none once that is gone.
    package func accessLabels(in snapshot: Snapshot) -> [String: String] {
        snapshot.get(Service.self, serviceID)?.spec.labels ?? [:]
    }
}

extension Node: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .node }
    package func accessLabels(in snapshot: Snapshot) -> [String: String] { spec.labels ?? [:] }
}

extension Network: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .network }
    package func accessLabels(in snapshot: Snapshot) -> [String: String] { labels }
}

extension ClusterVolume: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .volume }
    package func accessLabels(in snapshot: Snapshot) -> [String: String] { volume.labels ?? [:] }
}

extension VolumeCopies: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .volume }
    package func accessLabels(in snapshot: Snapshot) -> [String: String] { volume.labels ?? [:] }
}

extension CSIVolume: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .volume }
    package func accessLabels(in snapshot: Snapshot) -> [String: String] { labels }
}

extension VolumeBackup: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .volume }
    package func accessLabels(in snapshot: Snapshot) -> [String: String] { volume.labels ?? [:] }
}

extension VolumeOperation: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .volume }
    package func accessLabels(in snapshot: Snapshot) -> [String: String] { commonLabels }

    /// The labels that all of its volumes have.
    package var commonLabels: [String: String] {
        (volumes.first?.labels ?? [:]).filter { label in volumes.allSatisfy { $0.labels?[label.key] == label.value } }
    }
}

extension FileObject: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { Kind.kind }
    package func accessLabels(in snapshot: Snapshot) -> [String: String] { spec.labels ?? [:] }
}

extension StackRelease: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .service }

    /// Those of the stack's newest release: all releases belong to whoever has the stack now.
    package func accessLabels(in snapshot: Snapshot) -> [String: String] {
        snapshot.indexed(StackRelease.self, by: ReleaseIndex.stack, stack).max { $0.number < $1.number }?.labels
            ?? labels
    }
}

extension StackSettings: LabelledObject {
    package static var accessKind: AccessPolicy.Kind { .service }

    package func accessLabels(in snapshot: Snapshot) -> [String: String] {
        (owner?.team?.labels ?? [:]).merging(labels) { $1 }.merging([StackLabel.name: id]) { $1 }
    }
}
