public import Engine
public import Model
public import Platform
public import Volumes

/// The part of a node that carries out the leader's orders for its volumes, as the agent's session uses it.
public protocol VolumeWork: Sendable {
    /// The programs for volumes that the host has.
    var abilities: [HostAbility] { get }
    /// Whether the node has to ask the leader for leases.
    var needsLeases: Bool { get }
    /// Takes the leader's orders. The work goes on beside the caller.
    func take(_ orders: VolumeOrders) async
    /// Extends leases, counted from the moment when the node asked for them.
    func take(leases lineages: [String], from start: Duration) async
    /// Whether no other node can have gone on with the data that a container mounts.
    func isOnlyHere(dataOf container: ContainerSpecification) async -> Bool

    /// The progress of transfers, and the ages of the standby copies.
    func activity() async -> VolumeActivity
    /// Wakes the listener from now on, at least once a second while `activity` or `needsLeases` may change.
    func reportActivity(to listener: Signal) async
}

extension NodeVolumeWork: VolumeWork {
    /// See `installedPrograms`.
    public nonisolated var abilities: [HostAbility] { Self.installedPrograms }
}
