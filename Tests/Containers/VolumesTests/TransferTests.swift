import Engine
import Model
import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite(.timeLimit(.minutes(10))) struct TransferTests {
    /// Copies a folder as a move does, and returns the time that the sender has synced at.
    private func copy(_ source: String, to target: String, after syncedAt: Timestamp?, loop: EventLoop) async throws
        -> Timestamp
    {
        let (rsync, now) = (Rsync(runDirectory: Files.parent(of: source), loop: loop), loop.time.wall)
        let (first, second) = try SocketStream.pair(loop: loop)
        try await rsync.distrustFiles(in: target, changedSince: syncedAt)
        async let sent: Void = rsync.send(source, over: ProgramLink(to: first, loop: loop))
        try await rsync.receive(
            into: target, inPlace: try await rsync.canWriteInPlace(in: target),
            hasHoles: try await rsync.mayHaveHoles(in: source), isFinal: true,
            over: ProgramLink(to: second, loop: loop))
        try await sent
        return now
    }

    @Test(.enabled(if: Probe.isRoot && Probe.hasProgram("rsync")))
    func laterCopyFindsAChangeWithTheSameTimeAndSeparatesFormerHardLinks() async throws {
        let folder = try TemporaryDirectory()
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        let (source, target) = (folder.file("a %HOME% b"), folder.file("target"))
        func shell(_ script: String) async throws {
            #expect(
                try await ChildProcess.run(.init("sh", ["-ec", script], workingDirectory: source), loop: loop).status
                    .isSuccess)
        }
        for path in [source, target] { try Files.createDirectories(path) }
        let begin = loop.time.wall
        try await shell("echo old >mapped; echo old >first; touch -d 2020-01-01 first; ln first second")
        _ = try await copy(source, to: target, after: nil, loop: loop)
        try await shell(
            "touch -r mapped ../time; echo new >mapped; touch -r ../time mapped; rm second; echo new >second")
        _ = try await copy(source, to: target, after: begin, loop: loop)
        #expect(
            try ["mapped", "first", "second"].map { try Files.readText("\(target)/\($0)") } == [
                "new\n", "old\n", "new\n",
            ])
    }

    @Test(.enabled(if: Probe.isRoot && Probe.hasProgram("rsync"))) func holesThatAppearAfterTheFirstCopyAreKept()
        async throws
    {
        let folder = try TemporaryDirectory()
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        let (source, target) = (folder.file("source"), folder.file("target"))
        let rsync = Rsync(runDirectory: folder.path, loop: loop)
        for path in [source, target] { try Files.createDirectories(path) }
        try Files.write(source + "/file", [UInt8](repeating: 0, count: 1 << 20))
        let begin = try await copy(source, to: target, after: nil, loop: loop)
        #expect(try await !rsync.mayHaveHoles(in: target))
        _ = try await ChildProcess.run(.init("truncate", ["-s", "8M", source + "/file"]), loop: loop)
        _ = try await copy(source, to: target, after: begin, loop: loop)
        #expect(try await rsync.mayHaveHoles(in: target) && Files.size(target + "/file") == 8 << 20)
    }

    @Test(.enabled(if: Probe.hasProgram("rsync")), .timeLimit(.minutes(1))) func receiverNoticesTheEndOfTheConnection()
        async throws
    {
        let folder = try TemporaryDirectory()
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        let (sender, receiver) = try SocketStream.pair(loop: loop)
        defer { sender.close() }
        try await sender.shutdownWrite()
        let (rsync, path) = (Rsync(runDirectory: folder.path, loop: loop), folder.path)
        let link = ProgramLink(to: receiver, loop: loop)
        await #expect(throws: Program.Failure.self) {
            try await rsync.receive(into: path, inPlace: true, hasHoles: true, isFinal: true, over: link)
        }
    }

    @Test func paceKeepsTheRateAndSavesUpNoTime() {
        var (pace, now) = (Pace(bytesPerSecond: 1 << 20, at: .zero), Duration.seconds(100))
        for _ in 0..<1_024 { now += pace.pause(after: 10 << 10, at: now) ?? .zero }
        #expect((109.9...110.0).contains(now.seconds))
    }

    @Test func onlyTheNodesThatTheLeaderNamesGetAVolume() {
        var volume = NodeVolume(name: "data")
        volume.lineage = "01"
        var (orders, copies) = (VolumeOrders(nodeID: "own"), VolumeCopies(id: "01", volume, at: .zero))
        (copies.primaryID, copies[standby: "standby"], copies[standby: "former"]) = ("own", .pending, .dropping)
        var move = VolumeOperation(id: "m", .move(converting: [:]), [volume], from: "own", to: "target", at: .zero)
        move.phase = .copying
        (orders.copies, orders.operations) = ([copies], [move])
        func readers(_ request: TransferRequest) -> [String] {
            ["standby", "former", "target", "other"].filter { orders.bandwidth(for: request, of: $0) != nil }
        }
        #expect(readers(.init(name: "data", lineage: "01")) == ["standby"])
        #expect(readers(.init(name: "data", operationID: "m")) == ["target"])
        #expect(readers(.init(name: "secrets", operationID: "m")) == [] && readers(.init(name: "data")) == [])
        #expect(readers(.init(name: "data", operationID: "m", isFinal: true)) == [])
    }

    @Test func damagedMessagesAreReadOrRefused() async throws {
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        let offer = TransferReply.Offer(
            labels: ["a": "b"], snapshots: [.init(id: "0a", kind: .copy, createdAt: .zero)], sent: "0a")
        let corpus = try [TransferReply.offer(offer), .refusal("no", isFinal: true)].map { reply in
            let bytes = try JSON.encode(reply)
            return [0, 0, 0, UInt8(bytes.count)] + bytes
        }
        var mutator = Mutator(corpus, spice: [[255, 255], Array("\"".utf8), Array("null".utf8)], seed: 31)
        var refused = 0
        for bytes in corpus + (0..<500).map({ _ in mutator.next() }) {
            let (writer, reader) = try SocketStream.pair(loop: loop)
            defer { reader.close() }
            writer.close(after: bytes)
            let reply = try? await reader.receive(TransferReply.self)
            #expect(reply != nil || !corpus.contains(bytes))
            if reply == nil { refused += 1 }
        }
        #expect(refused > 250)
    }
}
