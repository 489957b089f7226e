public import Engine
import Model
public import Platform

/// The places and facts of the daemon that volumes depend on.
public struct VolumeHost: Sendable {
    let dataDirectory: String
    let runDirectory: String
    /// The control group above the processes that outlive the daemon.
    let cgroup: String
    /// Directories whose content is the same on all nodes.
    public var sharedPaths: [String] = []
    /// Whether the node belongs to a cluster, connected or not.
    let isMember: @Sendable () -> Bool

    public init(_ engine: NodeEngine.Configuration, isMember: @escaping @Sendable () -> Bool) {
        (dataDirectory, runDirectory, cgroup) = (engine.dataDirectory, engine.runDirectory, engine.cgroupParent)
        self.isMember = isMember
    }
}

/// The daemon's own volume drivers. The engine needs them when it opens, because it may start containers then.
public struct VolumeDrivers: Sendable {
    let host: VolumeHost
    let martlet: MartletDriver
    let csi: CSIDriver
    let loop: EventLoop

    public init(_ host: VolumeHost, loop: EventLoop) {
        (self.host, self.loop, csi) = (host, loop, CSIDriver(host: host, loop: loop))
        martlet = MartletDriver(
            pool: PoolVolumes(dataDirectory: host.dataDirectory, loop: loop), leases: VolumeLeases(host, loop: loop))
    }

    /// For `NodeEngine.Configuration.volumeDrivers`.
    public var byName: [String: any VolumeDriver] {
        [
            VolumeSettings.driver: martlet, GlusterDriver.name: GlusterDriver(host: host, loop: loop),
            CSIContainers.driver: csi,
        ]
    }
}
