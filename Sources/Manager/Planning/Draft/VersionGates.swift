package import Model
package import Store

extension Succession {
    package static func isSupported(_ level: Int, in snapshot: Snapshot) -> Bool { true }
}

extension Node {
    package var takesVolumeOrders: Bool { hasRegistered }
    package var reportsFolders: Bool { hasRegistered }
    package var reportsVolumes: Bool { hasRegistered }
}

extension ServiceSpec {
    package var placementNeedsNewManagers: Bool { false }
}
