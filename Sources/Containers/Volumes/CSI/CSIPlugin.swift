import GRPC
import Model
import Platform

/// A plugin that has answered, and the calls that it takes. The numbers are those of the fields and enumerations in `csi.proto`.
struct CSIPlugin: Sendable {
    private enum ControllerCapability: Int64 {
        case createDelete = 1
        case publish = 2
        case publishReadOnly = 8
        case expand = 9
    }
    private enum NodeCapability: Int64 {
        case stage = 1
        case expand = 3
    }

    /// The folders of one volume, as the plugin sees them.
    struct Paths {
        let staging: String
        let target: String

        init(in folder: String) { (staging, target) = (folder + "/staging", folder + "/target") }
    }

    private(set) var report: CSINode.Plugin
    private let client: CSIClient
    private var hasTopology = false
    private var growsOnline = false
    private var controller: [ControllerCapability] = []
    private var node: [NodeCapability] = []

    /// Asks a plugin that has started what it can do.
    ///
    /// - Parameter type: the value of `Label.csiType`.
    init(_ report: CSINode.Plugin, type: String, client: CSIClient) async throws {
        (self.report, self.client) = (report, client)
        // A plugin that is ready may leave the field out.
        guard try await client.call("Identity/Probe").messages(1).first?.integer(1) != 0 else {
            throw CSIClient.Failure(description: "it is not ready yet", isFinal: false)
        }
        let offers = try await client.call("Identity/GetPluginCapabilities")
        (hasTopology, growsOnline) = (try offers.capabilities().contains(2), try !offers.capabilities(2).contains(2))
        if type != "node", try offers.capabilities().contains(1) {
            controller = try await client.call("Controller/ControllerGetCapabilities").capabilities().compactMap(
                ControllerCapability.init)
            self.report.isController = true
        }
        guard type != "controller" else { return }
        node = try await client.call("Node/NodeGetCapabilities").capabilities().compactMap(NodeCapability.init)
        let info = try await client.call("Node/NodeGetInfo")
        (self.report.nodeID, self.report.volumeLimit) = (try info.text(1), try info.integer(2))
        self.report.topology = try info.messages(3).first?.map(1) ?? [:]
    }

    // MARK: The controller

    func perform(_ call: ControllerCall) async throws -> ControllerCall.Answer {
        let (volume, secrets) = (call.order.volume, call.order.secrets)
        let info = volume.info ?? CSIVolume.Info()
        switch call.action {
        case .create: return .volume(try await create(volume, secrets))
        case .grow: return .volume(try await grow(volume, info, secrets))
        case .delete:
            try await client.call("Controller/DeleteVolume") {
                $0.text(1, info.volumeID)
                $0.map(2, secrets)
            }
        case .attach(let nodeID):
            guard controller.contains(.publish) else { return .attached(context: [:]) }
            let answer = try await client.call("Controller/ControllerPublishVolume") {
                $0.text(1, info.volumeID)
                $0.text(2, volume.claim(of: nodeID)?.pluginNodeID ?? "")
                $0.capability(3, volume.spec)
                $0.flag(4, volume.spec.sharing == .readers && controller.contains(.publishReadOnly))
                $0.map(5, secrets)
                $0.map(6, info.context)
            }
            return .attached(context: try answer.map(1))
        case .detach(let nodeID):
            // Without a node, the plugin would detach the volume from all nodes.
            guard controller.contains(.publish), let node = volume.claim(of: nodeID)?.pluginNodeID, !node.isEmpty else {
                break
            }
            try await client.call("Controller/ControllerUnpublishVolume") {
                $0.text(1, info.volumeID)
                $0.text(2, node)
                $0.map(3, secrets)
            }
        }
        return .done
    }

    private func create(_ volume: CSIVolume, _ secrets: [String: String]) async throws -> CSIVolume.Info {
        let (requisite, preferred) = (
            volume.spec.accessibility?.requisite ?? [], volume.spec.accessibility?.preferred ?? []
        )
        guard controller.contains(.createDelete) else { throw Self.lacking("create volumes") }
        guard hasTopology || (requisite + preferred).isEmpty else { throw Self.lacking("place volumes by topology") }
        let answer = try await client.call("Controller/CreateVolume") { request in
            // The ID keeps two clusters with one storage system apart.
            request.text(1, "\(volume.volumeName.prefix(64))-\(volume.id)")
            request.capacity(2, volume.spec)
            request.capability(3, volume.spec)
            request.map(4, volume.options)
            request.map(5, secrets)
            guard !(requisite + preferred).isEmpty else { return }
            request.message(7) { requirement in
                for topology in requisite { requirement.message(1) { $0.map(1, topology.segments ?? [:]) } }
                for topology in preferred { requirement.message(2) { $0.map(1, topology.segments ?? [:]) } }
            }
        }
        guard let made = try answer.messages(1).first, try !made.text(2).isEmpty else {
            throw CSIClient.Failure(description: "CreateVolume: the response has no volume", isFinal: false)
        }
        var info = CSIVolume.Info()
        (info.volumeID, info.context) = (try made.text(2), try made.map(3))
        info.capacity = max(try made.integer(1), volume.spec.requiredBytes)
        info.topology = try made.messages(5).map { CSIVolumeSpec.Topology(try $0.map(1)) }
        return info
    }

    private func grow(_ volume: CSIVolume, _ info: CSIVolume.Info, _ secrets: [String: String]) async throws
        -> CSIVolume.Info
    {
        var info = info
        // Some plugins grow a volume on its node alone.
        guard controller.contains(.expand) || node.contains(.expand) else { throw Self.lacking("grow volumes") }
        guard growsOnline || volume.claims.isEmpty else {
            throw CSIClient.Failure(
                description: "the plugin grows only volumes that no task uses. Drain it", isFinal: false)
        }
        (info.capacity, info.needsNodeExpansion) = (volume.spec.requiredBytes, true)
        guard controller.contains(.expand) else { return info }
        let answer = try await client.call("Controller/ControllerExpandVolume") {
            $0.text(1, info.volumeID)
            $0.capacity(2, volume.spec)
            $0.map(3, secrets)
            $0.capability(4, volume.spec)
        }
        (info.capacity, info.needsNodeExpansion) = (
            max(try answer.integer(1), info.capacity), try answer.integer(2) != 0
        )
        return info
    }

    private static func lacking(_ ability: String) -> CSIClient.Failure {
        CSIClient.Failure(description: "the plugin cannot \(ability)", isFinal: true)
    }

    // MARK: The node

    func stage(_ order: CSIOrder, at paths: Paths) async throws {
        guard node.contains(.stage) else { return }
        try await client.call("Node/NodeStageVolume") {
            $0.text(1, order.volume.info?.volumeID ?? "")
            $0.map(2, order.volume.claims.first?.context ?? [:])
            $0.text(3, paths.staging)
            $0.capability(4, order.volume.spec)
            $0.map(5, order.secrets)
            $0.map(6, order.volume.info?.context ?? [:])
        }
    }

    func publish(_ order: CSIOrder, at paths: Paths) async throws {
        try await client.call("Node/NodePublishVolume") {
            $0.text(1, order.volume.info?.volumeID ?? "")
            $0.map(2, order.volume.claims.first?.context ?? [:])
            if node.contains(.stage) { $0.text(3, paths.staging) }
            $0.text(4, paths.target)
            $0.capability(5, order.volume.spec)
            $0.flag(6, order.volume.spec.sharing == .readers)
            $0.map(7, order.secrets)
            $0.map(8, order.volume.info?.context ?? [:])
        }
    }

    func expand(_ order: CSIOrder, at paths: Paths) async throws {
        guard node.contains(.expand), let info = order.volume.info else { return }
        try await client.call("Node/NodeExpandVolume") {
            $0.text(1, info.volumeID)
            $0.text(2, paths.target)
            $0.message(3) { $0.integer(1, info.capacity) }
            if node.contains(.stage) { $0.text(4, paths.staging) }
            $0.capability(5, order.volume.spec)
            $0.map(6, order.secrets)
        }
    }

    func unpublish(_ volumeID: String, at paths: Paths) async throws {
        try await client.call("Node/NodeUnpublishVolume") {
            $0.text(1, volumeID)
            $0.text(2, paths.target)
        }
    }

    func unstage(_ volumeID: String, at paths: Paths) async throws {
        guard node.contains(.stage) else { return }
        try await client.call("Node/NodeUnstageVolume") {
            $0.text(1, volumeID)
            $0.text(2, paths.staging)
        }
    }
}

extension ProtobufWriter {
    /// A `VolumeCapability`.
    fileprivate mutating func capability(_ field: Int, _ spec: CSIVolumeSpec) {
        let mode =
            switch (spec.scope, spec.sharing) {
            case (.single, .readers): 2
            case (.single, _): 1
            case (.multi, .readers): 3
            // Each node has one mount for all its tasks, so nodes with readers mount it for writing too.
            case (.multi, _): 5
            }
        message(field) { capability in
            capability.message(2) {
                $0.text(1, spec.accessMode?.fileSystem?.type ?? "")
                $0.texts(2, spec.accessMode?.fileSystem?.mountFlags ?? [])
            }
            capability.message(3) { $0.integer(1, mode) }
        }
    }

    /// A `CapacityRange`, unless it would be empty.
    fileprivate mutating func capacity(_ field: Int, _ spec: CSIVolumeSpec) {
        guard spec.requiredBytes > 0 || spec.capacity?.limit ?? 0 > 0 else { return }
        message(field) {
            $0.integer(1, spec.requiredBytes)
            $0.integer(2, spec.capacity?.limit ?? 0)
        }
    }
}
