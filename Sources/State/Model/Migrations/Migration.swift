/// The numbered steps that convert the stored objects of previous releases. All other code knows only the current form.
///
/// Managers apply the steps to each row that they read, until `Cluster.migration` records that the leader has committed them. A step is
/// pure, changes nothing when it is applied again, and is never edited after its release. docs/design/state.md has the rules.
public enum Migration: Int, CaseIterable, Sendable {
    /// Before 0.3.0, only tasks and `Service.volumePlaces` said where a slot has its data. This step binds the slots to volume records.
    case volumeRecords = 1
    /// Before 0.4.0, reasons were stored only as sentences. This step fills the typed fields beside them.
    case reasons
    /// Before 0.7.0, some abilities of a host were only bits of a mask.
    case hostAbilities
    /// Before 0.5.0, tasks were stored as JSON. This step stores them as `TaskRecord`s.
    case taskRecords
    /// Before 0.5.0, stacks and their images had no owner.
    case stackOwners

    /// The number of the last step.
    public static let latest: Int = allCases.count

    /// The steps that follow the one with this number, in order.
    public static func steps(after number: Int) -> ArraySlice<Migration> { allCases.dropFirst(max(number, 0)) }

    /// Converts one object. The steps that need other objects too do nothing here: the leader's `Migrator` runs them.
    public func convert(_ object: inout some ClusterObject) {
        switch self {
        case .reasons:
            Self.change(&object) { (task: inout ClusterTask) in
                if let status = Self.withReasons(task.status) { task.status = status }
            }
            Self.change(&object, by: Self.fillReasons(ofNode:))
            Self.change(&object, by: Self.fillReasons(ofService:))
            Self.change(&object, by: Self.fillReasons(ofVersion:))
            Self.change(&object, by: Self.fillReasons(ofStack:))
        case .hostAbilities: Self.change(&object, by: Self.fillAbilities)
        case .volumeRecords, .taskRecords, .stackOwners: break
        }
    }

    /// Calls `step` if the object has the type that it takes.
    private static func change<Object: ClusterObject, Wanted: ClusterObject>(
        _ object: inout Object, by step: (inout Wanted) -> Void
    ) {
        guard Object.self == Wanted.self, var wanted = object as? Wanted else { return }
        step(&wanted)
        object = wanted as? Object ?? object
    }

    private static func fillAbilities(of node: inout Node) {
        guard let mask = node.features else { return }
        // Before 0.4.0 there was no list, and rsync and restic were assumed.
        node.abilities = LastReleaseAnnouncement.abilities(node.abilities ?? [.rsync, .restic], and: mask)
    }
}
