import Foundation
import HTTP
import Platform
import Synchronization
import TestSupport

@testable import clusterctl

/// The Engine API's calls for the files of a container, in which `/link` leads to the file `/srv/real`.
final class StandInFiles: Sendable {
    private final class Uploads: Sendable {
        /// The folders that archives were for.
        let folders = Mutex<[String]>([])
    }

    private let uploads: Uploads
    private let directory: TemporaryDirectory
    private let loop: EventLoop
    private let server: HTTPServer
    private let address: SocketAddress

    var uploadFolders: [String] { uploads.folders.withLock { $0 } }

    init() throws {
        let directory = try TemporaryDirectory("files")
        let (folder, uploads) = (directory.path, Uploads())
        try Files.write("\(folder)/real", Array("new".utf8))
        address = .unix("\(folder)/d.sock")
        loop = try EventLoop(name: "files")
        server = HTTPServer(loop: loop) { request in
            if request.path.hasSuffix("/_ping") { return .text("OK") }
            let path = request.query["path"] ?? ""
            guard request.method != .put else {
                _ = try await request.body.collect(upTo: 1 << 20)
                uploads.folders.withLock { $0.append(path) }
                return HTTPResponse(.ok)
            }
            // The mode is Go's: a link, or a file.
            let status = path == "/link" ? #"{"mode":134218239,"linkTarget":"/srv/real"}"# : #"{"mode":420}"#
            let members: [String] = path == "/srv/." ? ["--mode=700", "--no-recursion", ".", "./real"] : ["real"]
            return HTTPResponse(
                headers: ["X-Docker-Container-Path-Stat": Data(status.utf8).base64EncodedString()],
                body: request.method == .head ? .empty : TarProcess.pack(["-C", folder] + members))
        }
        self.uploads = uploads
        self.directory = directory
        try server.listen(on: address)
    }

    deinit { loop.stop() }

    func run(_ words: String...) async -> (status: Int32, error: String) {
        let recording = RecordingConsole()
        let status = await Clusterctl.run(
            words, environment: ["CLUSTER_HOST": "\(address)"], console: recording.console)
        return (status, recording.error)
    }
}
