import Dispatcher
import DockerAPI
import HTTP
import Model
import Planning
package import Platform
import Store

/// The answer to a `/logs` call: entries as Docker frames them on a stream.
package struct LogAnswer: Sendable {
    private let request: HTTPRequest
    private let options: LogOptions
    private let subject: LogSubject
    private let isTTY: Bool
    private let withTimestamps: Bool
    private let withDetails: Bool
    private let contentType: String

    /// Estimated size of an entry's head.
    private static let headBytes = 200
    /// Multiplexed streams have a media type of their own from this minor version on.
    private static let multiplexedSince = 42

    init(_ request: HTTPRequest, of subject: LogSubject, isTTY: Bool) throws {
        let query = request.query
        options = LogOptions(
            stdout: query.flag("stdout"), stderr: query.flag("stderr"), follow: query.flag("follow"),
            tail: try Self.tail(query["tail"]), since: try Self.instant(query["since"], "since"),
            until: try Self.instant(query["until"], "until"))
        guard options.stdout || options.stderr else {
            throw HTTPError(.badRequest, "Bad parameters: you must choose at least one stream")
        }
        self.request = request
        self.subject = subject
        self.isTTY = isTTY
        withTimestamps = query.flag("timestamps")
        withDetails = query.flag("details")
        let minor = request.captures["version"]?.split(byte: ".").last.flatMap { Int($0) } ?? .max
        contentType =
            isTTY || minor < Self.multiplexedSince ? RawStreamFrame.rawContentType : RawStreamFrame.contentType
    }

    func response(from api: ClusterAPI) -> HTTPResponse {
        let body = HTTPBody.stream { writer in
            for try await entries in api.operations.logs(of: subject, options, while: isShown) {
                try await writer.write(framed(entries, api.store.snapshot))
            }
        }
        return HTTPResponse(.ok, headers: ["Content-Type": contentType], body: body)
    }

    /// Whether the reader may still read it: its token may go, and labels may change. A service that is gone has none, and its tasks
    /// write their last lines.
    private func isShown(in snapshot: Snapshot) -> Bool {
        guard let view = try? AccessView(snapshot, for: request) else { return false }
        guard let service = snapshot.get(Service.self, subject.serviceID) else { return true }
        if let id = subject.taskID { return snapshot.get(ClusterTask.self, id).map(view.shows) ?? true }
        return view.shows(service)
    }

    private func framed(_ entries: [LogEntry], _ snapshot: Snapshot) -> [UInt8] {
        var frames: [UInt8] = []
        frames.reserveCapacity(entries.reduce(0) { $0 + $1.bytes.count + Self.headBytes })
        // Most entries come from the same task as the one before.
        var details: (taskID: String, text: [UInt8]) = ("", [])
        for entry in entries {
            let time = withTimestamps ? Array("\(entry.timestamp.fixedWidth) ".utf8) : []
            if withDetails, details.taskID != entry.taskID {
                details = (entry.taskID, Array(self.details(of: entry, snapshot).utf8))
            }
            if !isTTY {
                RawStreamFrame.appendHeader(
                    entry.stream, length: time.count + details.text.count + entry.bytes.count, to: &frames)
            }
            frames += time
            frames += details.text
            frames += entry.bytes
        }
        return frames
    }

    private func details(of entry: LogEntry, _ snapshot: Snapshot) -> String {
        var attributes: [String: String] = [:]
        if let task = snapshot.get(ClusterTask.self, entry.taskID), let options = task.spec.logDriver?.options {
            let placeholders = TaskPlaceholders(
                task, nodeID: entry.nodeID, node: snapshot.read(Node.self, entry.nodeID, \.description))
            attributes = LogSettings.attributes(
                options, labels: TaskLabels.all(of: task, nodeID: entry.nodeID),
                environment: (task.spec.containerSpec?.env ?? []).map { placeholders.expand(variable: $0) })
        }
        for (object, id) in ["node": entry.nodeID, "service": subject.serviceID, "task": entry.taskID] {
            attributes["com.docker.swarm.\(object).id"] = id
        }
        return attributes.map { "\(PercentCoding.encode($0.key))=\(PercentCoding.encode($0.value))" }.sorted().joined(
            separator: ",") + " "
    }

    /// A number of lines; `all` and nothing mean every one.
    private static func tail(_ text: String?) throws -> Int? {
        guard let text, !text.isEmpty, text != "all" else { return nil }
        guard let count = Int(text) else {
            throw HTTPError(.badRequest, "invalid tail '\(text)': it must be a number or 'all'")
        }
        return count < 0 ? nil : count
    }

    /// Reads the time in a parameter of a query.
    package static func instant(_ text: String?, _ name: String) throws -> Timestamp? {
        guard let text, !LogTime.isAbsent(text) else { return nil }
        guard let instant = LogTime.parse(text) else {
            throw HTTPError(
                .badRequest, "invalid \(name) '\(text)': it must be a Unix time in seconds or an RFC 3339 time")
        }
        return instant
    }
}
