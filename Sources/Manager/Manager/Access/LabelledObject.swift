internal import Model
internal import Store

/// An object that policies can choose by its labels.
protocol LabelledObject: ClusterObject {
    /// The kind's name in access rules.
    static var accessKind: AccessPolicy.Kind { get }

    /// The labels that count for who may do what: for a node, none that it reports itself.
    func accessLabels(in snapshot: Snapshot) -> [String: String]
}

extension Service: LabelledObject {
    static var accessKind: AccessPolicy.Kind { .service }
    func accessLabels(in snapshot: Snapshot) -> [String: String] { spec.labels ?? [:] }
}

extension ClusterTask: LabelledObject {
    static var accessKind: AccessPolicy.Kind { .task }
    /// The labels of its service; none once that is gone.
    func accessLabels(in snapshot: Snapshot) -> [String: String] {
        snapshot.get(Service.self, serviceID)?.spec.labels ?? [:]
    }
}

extension Node: LabelledObject {
    static var accessKind: AccessPolicy.Kind { .node }
    func accessLabels(in snapshot: Snapshot) -> [String: String] { spec.labels ?? [:] }
}

extension Network: LabelledObject {
    static var accessKind: AccessPolicy.Kind { .network }
    func accessLabels(in snapshot: Snapshot) -> [String: String] { labels }
}

extension ClusterVolume: LabelledObject {
    static var accessKind: AccessPolicy.Kind { .volume }
    func accessLabels(in snapshot: Snapshot) -> [String: String] { volume.labels ?? [:] }
}

extension VolumeCopies: LabelledObject {
    static var accessKind: AccessPolicy.Kind { .volume }
    func accessLabels(in snapshot: Snapshot) -> [String: String] { volume.labels ?? [:] }
}

extension CSIVolume: LabelledObject {
    static var accessKind: AccessPolicy.Kind { .volume }
    func accessLabels(in snapshot: Snapshot) -> [String: String] { labels }
}

extension VolumeBackup: LabelledObject {
    static var accessKind: AccessPolicy.Kind { .volume }
    func accessLabels(in snapshot: Snapshot) -> [String: String] { volume.labels ?? [:] }
}

extension VolumeOperation: LabelledObject {
    static var accessKind: AccessPolicy.Kind { .volume }
    func accessLabels(in snapshot: Snapshot) -> [String: String] { commonLabels }

    /// The labels that all of its volumes have.
    var commonLabels: [String: String] {
        (volumes.first?.labels ?? [:]).filter { label in volumes.allSatisfy { $0.labels?[label.key] == label.value } }
    }
}

extension FileObject: LabelledObject {
    static var accessKind: AccessPolicy.Kind { Kind.kind }
    func accessLabels(in snapshot: Snapshot) -> [String: String] { spec.labels ?? [:] }
}
