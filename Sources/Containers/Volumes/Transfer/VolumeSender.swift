import Engine
import Model
import Platform

/// Answers a node that asks for the data of a volume, if the leader has told this node to let it have that.
struct VolumeSender: Sendable {
    private static let requestLimit: Duration = .seconds(30)

    let volumes: ContainerVolumes
    let folders: NodeFolders
    let pool: PoolVolumes
    let rsync: Rsync
    let history: HiddenChanges.History
    let loop: EventLoop
    /// The present orders. They may change during a request.
    let orders: @Sendable () async -> VolumeOrders?

    func serve(_ stream: any ByteStream, to peerID: String) async throws {
        defer { stream.close() }
        let request = try await withTimeLimit(Self.requestLimit, on: loop.time) {
            try await stream.receive(TransferRequest.self)
        }
        let (offer, send): (TransferReply.Offer, (any ByteStream) async throws -> Void)
        do { (offer, send) = try await prepare(request, for: peerID) } catch {
            return try await stream.send(message: TransferReply.refusal("\(error)", isFinal: isFinal(error)))
        }
        try await stream.send(message: TransferReply.offer(offer))
        try await send(stream)
    }

    private func prepare(
        _ request: TransferRequest, for peerID: String
    ) async throws -> (TransferReply.Offer, (any ByteStream) async throws -> Void) {
        let bandwidth = try await orders().flatMap { $0.bandwidth(for: request, of: peerID) }.orNotOrdered()
        let (volume, folder) = try await source(of: request)
        _ = try await pool.indexes()
        var offer = TransferReply.Offer(labels: volume.labels)
        if request.wantsSize { offer.size = try await size(of: folder) }
        guard let lineage = volume.lineage else {
            try Program.rsync.require()
            // After the sync, the first write to each page changes the time of its file again.
            let now = loop.time.wall
            offer.syncedAt = now
            if !request.isFinal { try await FileSystem(path: folder).sync() }
            offer.changes = try await runOnThread(named: "volume-changes") { [history] in
                history.changes(in: folder, of: request.operationID ?? "", since: request.since, at: now)
            }
            offer.hasHoles = try await rsync.mayHaveHoles(in: folder)
            return (
                offer, { try await rsync.send(folder, over: ProgramLink(to: $0, loop: loop, bandwidth: bandwidth)) }
            )
        }
        let command = try await pool.change(lineage, mayStayInMemory: true) { volume in
            let theirs = Set(request.snapshots)
            let parent = volume.index.snapshots.last { theirs.contains($0.id) }?.id
            let missing = volume.index.firstMissing(in: theirs)
            let sent = if let missing { missing.id } else { try await volume.takeSnapshot(.copy).id }
            volume.index.bases[peerID] = [parent, sent].compactMap(\.self)
            volume.index.prune()
            (offer.snapshots, offer.sent) = (volume.index.snapshots, sent)
            return try Program.btrfs.command(
                ["-q", "send"] + (parent.map { ["-p", volume.path(of: $0)] } ?? []) + [volume.path(of: sent)])
        }
        return (
            offer,
            {
                let output = try await ProgramLink(to: $0, loop: loop, bandwidth: bandwidth).runAttached(command)
                guard output.status.isSuccess else { throw Program.btrfs.failure(output) }
            }
        )
    }

    /// The volume and the directory with its data. The last request of a move holds it.
    private func source(of request: TransferRequest) async throws -> (Volume, String) {
        if let kind = folders.store[request.name]?.kind, let id = request.operationID {
            if request.isFinal { try await folders.hold(request.name, as: kind, by: id) }
            return (Volume(name: request.name), try await folders.folder(at: request.name).readable(for: id))
        }
        guard let volume = volumes.store.volume(request.name), volume.lineage == request.lineage,
            let folder = volumes.store.folder(of: volume)
        else { throw EngineError(.notFound, "it has no volume \(request.name.prefix(255))") }
        if request.isFinal, let id = request.operationID { try await volumes.hold(volume.name, by: id) }
        return (volume, folder)
    }

    /// Holes do not count. `du` fails for files that are deleted meanwhile, and counts the others.
    private func size(of folder: String) async throws -> Int64? {
        let command = try Program.du.command(["--summarize", "--block-size=1", "--", folder])
        return try await ChildProcess.run(command, timeout: Program.longestRun, loop: loop).stdoutText.words.first
            .flatMap { Int64($0) }
    }
}

extension VolumeOrders {
    /// The bytes a second at which this node may answer the request; nil if it must not.
    func bandwidth(for request: TransferRequest, of peerID: String) -> Int64? {
        guard let id = request.operationID else {
            return copies.first {
                $0.id == request.lineage && $0.primaryID == nodeID
                    && [.pending, .complete].contains($0[standby: peerID])
            }?.settings.bandwidth
        }
        return operations.first {
            $0.id == id && $0.course.origin == .source && $0.sourceID == nodeID && $0.targetID == peerID
                && $0.concerns(request.name, on: nodeID)
                && $0.phase == (request.isFinal ? .finishing : .copying)
        }?.bandwidth
    }
}

extension Int64? {
    /// The two nodes get their orders at slightly different times, so the other node tries again.
    fileprivate func orNotOrdered() throws(EngineError) -> Int64 {
        guard let self else { throw EngineError(.conflict, "the leader has not instructed it to send the volume") }
        return self
    }
}
