import DockerAPI
import LogStore
import Model
import Platform
import TestSupport

/// An archive in a temporary folder. Times are seconds since 1970.
final class TestArchive {
    let folder: TemporaryDirectory
    var archive: LogArchive

    init() throws {
        folder = try TemporaryDirectory()
        archive = LogArchive(directory: folder.path, at: Timestamp(seconds: 0))
    }

    func reopen() { archive = LogArchive(directory: folder.path, at: Timestamp(seconds: 0)) }

    static func owner(_ service: String, _ labels: [String: String] = [:]) -> LogOwner {
        LogOwner(serviceID: "id-\(service)", service: service, labels: labels)
    }

    /// Writes one block, with one line each second.
    func write(_ lines: [String], from second: Int = 0, by owner: LogOwner = owner("web"), task: String = "t")
        throws
    {
        var buffer = LineBuffer(taskID: task, task: task)
        for (index, line) in lines.enumerated() {
            buffer.append(Array(line.utf8)[...], at: Timestamp(seconds: Int64(second + index)))
        }
        try archive.append(buffer, of: owner)
    }

    /// All parts of the answer, and the bytes that were read for it.
    func parts(_ text: String = "", _ change: (inout LogSearch) -> Void = { _ in }) throws -> (
        parts: [LogSearch.Part], searched: Int
    ) {
        var search = LogSearch()
        search.text = text
        change(&search)
        var scan = try archive.scan(for: search)
        var parts = [scan.next()]
        while parts.last?.reached != nil { parts.append(scan.next()) }
        return (parts, scan.searchedBytes)
    }

    /// The texts of the lines that are found; those of context in brackets.
    func find(_ text: String = "", _ change: (inout LogSearch) -> Void = { _ in }) throws -> [String] {
        try parts(text, change).parts.flatMap(\.lines).map {
            $0.isContext == true ? "(\($0.text ?? ""))" : $0.text ?? ""
        }
    }

    var segments: [String] {
        get throws {
            try Files.list(folder.path).flatMap { name in
                try Files.list("\(folder.path)/\(name)").filter { $0.hasSuffix(".zst") }.map {
                    "\(folder.path)/\(name)/\($0)"
                }
            }
        }
    }
}
