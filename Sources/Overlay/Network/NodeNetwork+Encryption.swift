public import Model
import Platform

/// Encrypted networks: their VXLAN devices send through a WireGuard interface, and have no other way.
extension NodeNetwork {
    /// What other nodes have to know of this one to send it encrypted packets; nil if it cannot encrypt. The first call takes some 50 ms.
    public func findTunnelEnd() -> TunnelEnd? {
        if hasKernelWireGuard == nil { observeEncryption() }
        return tunnelEnd
    }

    /// Looks whether this node can encrypt.
    private func observeEncryption() {
        let interface = configuration.wireGuard
        do {
            try Files.createDirectories(interface.directory)
            let isInKernel =
                hasKernelWireGuard ?? WireGuard.isInKernel(trying: "\(interface.directory)/wireguard-trial")
            hasKernelWireGuard = isInKernel
            try WireGuard.checkPrograms(isInKernel: isInKernel)
            if tunnelEnd == nil || !interface.hasKey {
                tunnelEnd = TunnelEnd(publicKey: try interface.publicKey(), port: configuration.wireGuardPort)
            }
            encryptionProblem = nil
        } catch {
            // What runs needs no programs to go on. Without this word the other nodes would send it nothing more.
            if wireGuardSettings == nil { tunnelEnd = nil }
            encryptionProblem = "\(error)"
        }
    }

    /// Has WireGuard run while this node is on an encrypted network, and know the other nodes there.
    func reconcileEncryption(_ state: NetworkState, isRepair: Bool) throws -> NetworkReport {
        var report = NetworkReport()
        let networks = state.networks.filter(\.isEncrypted)
        if isRepair || !networks.isEmpty && tunnelEnd == nil {
            let former = tunnelEnd
            observeEncryption()
            // The managers hear of it.
            if tunnelEnd != former { listener?.wake() }
        }
        guard !networks.isEmpty else {
            wireGuardSettings = nil
            if try isEncryptionIdle(state), try configuration.wireGuard.remove() { report.removed += 1 }
            return report
        }
        if tunnelEnd == nil, let encryptionProblem { throw OverlayError(.encryptionUnavailable, encryptionProblem) }
        var settings = WireGuardSettings(
            address: dataPathAddress, port: configuration.wireGuardPort,
            mtu: underlay.mtu + Underlay.overhead - Underlay.encryptionOverhead,
            peers: networks.flatMap { $0.encryptedPeers ?? [] }, without: configuration.nodeID)
        settings.paths = paths
        let isKnown = settings == wireGuardSettings
        if isKnown && !isRepair && encryptionProblem == nil { return report }
        do {
            let changes = try configuration.wireGuard.ensure(settings, isInKernel: hasKernelWireGuard ?? false)
            if isKnown { report.repaired += changes } else { report.created += changes }
            (wireGuardSettings, encryptionProblem) = (settings, nil)
        } catch {
            encryptionProblem = "\(error)"
            throw error
        }
        return report
    }

    /// Whether the interface is there and nothing uses it. A network that the managers have taken back stays while a sandbox has a leg
    /// on it.
    private func isEncryptionIdle(_ state: NetworkState) throws -> Bool {
        guard configuration.wireGuard.exists else { return false }
        let known = Set(state.networks.map(\.id))
        return try configuration.pinned().networks.allSatisfy { known.contains($0) }
    }

    /// Why the encrypted networks of the state lead to no other node.
    func encryptionProblems(in state: NetworkState) -> [String] {
        guard let encryptionProblem, state.networks.contains(where: \.isEncrypted) else { return [] }
        return [encryptionProblem]
    }

    /// - Throws: `OverlayError` that says why a new sandbox on an encrypted network would reach nobody.
    func checkEncryption(of legs: [AttachedSandbox.Attachment]) throws {
        guard let encryptionProblem, legs.contains(where: { network($0.networkID)?.isEncrypted == true }) else {
            return
        }
        throw OverlayError(.encryptionUnavailable, encryptionProblem)
    }
}
