import Engine
import Model
import Platform

/// Fetches the data of volumes from one other node.
struct VolumeReceiver: Sendable {
    /// The sender first counts the volume and syncs its disk.
    private static let replyLimit: Duration = .seconds(900)

    let source: VolumeOrders.Peer
    let dial: NodeVolumeWork.Dial
    let pool: PoolVolumes
    var rsync: Rsync
    let loop: EventLoop
    var onReceived: @Sendable (Int) -> Void = { _ in }

    /// Brings a folder to the state of a plain volume, and syncs it.
    ///
    /// - Parameters:
    ///   - syncedAt: of the offer of the last complete copy; nil if nothing is known of the folder's files.
    ///   - makeRoom: called with the bytes that the folder has to take.
    func copyFolder(
        _ request: TransferRequest, into folder: String, syncedAt: Timestamp?, makeRoom: (Int64) async throws -> Void
    ) async throws -> TransferReply.Offer {
        try Program.rsync.require()
        try await rsync.distrustFiles(in: folder, changedSince: syncedAt)
        let inPlace = try await rsync.canWriteInPlace(in: folder)
        var request = request
        request.wantsSize = try Files.list(folder).isEmpty
        request.since = syncedAt
        let offer = try await ask(request) { offer, link in
            if syncedAt != nil { try await rsync.distrustFiles(in: folder, among: offer.changes) }
            if let size = offer.size { try await makeRoom(size + size / 20) }
            try await rsync.receive(
                into: folder, inPlace: inPlace, hasHoles: offer.hasHoles ?? true, isFinal: request.isFinal, over: link)
        }
        try await FileSystem(path: folder).sync()
        return offer
    }

    /// Brings the node's copy of a volume of the driver `martlet` to the volume's present state, with the snapshots of its users.
    ///
    /// - Parameter volume: as the leader describes it.
    func copySnapshots(_ request: TransferRequest, of volume: NodeVolume) async throws {
        guard let lineage = volume.lineage else { return }
        var (isComplete, isIncremental) = (false, true)
        while !isComplete {
            var described = volume
            described.labels = try await pool.indexes()[lineage]?.volume.labels
            do {
                isComplete = try await pool.change(lineage, describedAs: described) {
                    try await receiveSnapshot(request, into: &$0, isIncremental: isIncremental)
                }
                isIncremental = true
            } catch let error as Program.Failure
                where isIncremental && error.complaint.cut(bytes: "find parent").after != nil
            {
                isIncremental = false
            }
        }
    }

    /// - Returns: whether the snapshot was the volume's present state.
    private func receiveSnapshot(_ given: TransferRequest, into volume: inout PoolVolume, isIncremental: Bool)
        async throws -> Bool
    {
        guard !Files.exists(volume.data) else { throw EngineError(.conflict, "this node has the volume itself") }
        if !isIncremental { volume.index.snapshots.removeAll { $0.id != volume.index.current?.snapshotID } }
        await volume.deleteUnlisted()
        var request = given
        request.snapshots = isIncremental ? volume.index.snapshots.map(\.id) : []
        request.wantsSize = request.snapshots.isEmpty
        let (askedAt, target, own) = (loop.time.wall, volume, volume.index.snapshots.map(\.id))
        let offer = try await ask(request) { offer, link in
            guard offer.snapshots.allSatisfy({ PoolVolume.isID($0.id) }),
                offer.snapshots.contains(where: { $0.id == offer.sent }),
                !own.contains(offer.sent ?? "")
            else { throw EngineError(.runtime, "\(source.hostname) offers a snapshot that cannot be used") }
            try await pool.grow(adding: offer.size ?? 0)
            let output = try await link.runAttached(
                try Program.btrfs.command(["-q", "receive", "-e", "--chroot", target.snapshots]))
            guard output.status.isSuccess, Files.isDirectory(target.path(of: offer.sent ?? "")) else {
                throw Program.btrfs.failure(output)
            }
        }
        try await FileSystem(path: volume.folder).sync()
        let isPresent = offer.snapshots.first { $0.id == offer.sent }?.kind == .copy
        volume.index.add(received: offer.sent ?? "", of: offer.snapshots, askedAt: isPresent ? askedAt : nil)
        volume.index.volume.labels = offer.labels
        return isPresent
    }

    private func ask(
        _ request: TransferRequest, _ receive: (TransferReply.Offer, ProgramLink) async throws -> Void
    ) async throws -> TransferReply.Offer {
        let stream: any ByteStream
        do { stream = try await dial(source.endpoint) } catch {
            throw EngineError(
                .runtime, "cannot connect to \(source.hostname) at \(source.endpoint.address)", cause: error)
        }
        defer { stream.close() }
        try await stream.send(message: request)
        switch try await withTimeLimit(Self.replyLimit, on: loop.time, { try await stream.receive(TransferReply.self) })
        {
        case .refusal(let reason, let isFinal):
            throw EngineError(isFinal ? .invalid : .conflict, "\(source.hostname) refuses: \(reason.prefix(400))")
        case .offer(let offer):
            guard (0...1 << 60).contains(offer.size ?? 0) else {
                throw EngineError(.runtime, "\(source.hostname) names no size")
            }
            try await receive(offer, ProgramLink(to: stream, loop: loop, onReceived: onReceived))
            return offer
        }
    }
}
