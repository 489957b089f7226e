/// A driver that is part of the daemon. `VolumeStore` holds the volume's name during each call.
public protocol VolumeDriver: Sendable {
    /// Creates the data of a new volume, and may add to its description.
    func create(_ volume: inout Volume) async throws
    /// Gives an existing volume other options. Returns false if the driver keeps the former ones.
    func change(_ volume: Volume, to options: [String: String]) async throws -> Bool
    func remove(_ volume: Volume) async throws
    /// Makes the volume ready for a container, and returns its path on this host.
    ///
    /// - Parameter run: nil if files are copied, and no process starts.
    func mount(_ volume: Volume, for run: VolumeRun?) async throws -> String
    /// - Parameter isLast: whether no other container uses the volume.
    func unmount(_ volume: Volume, for containerID: String, isLast: Bool) async throws
    /// The volume's folder on a disk of this node; nil if its data is elsewhere.
    func folder(of volume: Volume) -> String?
}

/// A container that starts with a volume.
public struct VolumeRun: Sendable {
    public let container: ContainerSpecification
    /// The control group of its processes.
    public let cgroup: String
}
