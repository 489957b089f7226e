import Platform

/// The counters of a backend or a server, from one line of HAProxy's `show stat`.
struct StatisticsRow: Equatable {
    /// The places of `scur`, `stot`, `hrsp_5xx` and `rtime`. HAProxy only ever appends columns.
    private static let (runningColumn, requestColumn, serverErrorColumn, timeColumn) = (4, 7, 43, 60)
    /// The places of `dresp`, which counts the requests that `unanswered.lua` has ended, `econ` and `eresp`.
    private static let (resetColumn, failedConnectionColumn, failedResponseColumn) = (11, 13, 14)

    let backend: String
    /// Nil for the backend as a whole.
    let server: String?
    let running: Int64
    let requests: Int64
    let errors: Int64
    /// The mean of the last 1,024 requests.
    let milliseconds: Int64

    var taskID: String? { server.flatMap(Backend.Server.taskID) }

    /// Lines that are something else are skipped, and so are those of what was never used.
    static func read(_ text: String) -> [StatisticsRow] {
        text.utf8.split(separator: UInt8(ascii: "\n")).compactMap { line in
            let comma = UInt8(ascii: ",")
            let head = line.split(separator: comma, maxSplits: requestColumn + 1, omittingEmptySubsequences: false)
            guard head.count > requestColumn, Int64(Substring(head[requestColumn])) ?? 0 > 0 else { return nil }
            let fields = line.split(separator: comma, maxSplits: timeColumn + 1, omittingEmptySubsequences: false)
            guard fields.count > timeColumn else { return nil }
            let number = { (column: Int) in max(0, Int64(Substring(fields[column])) ?? 0) }
            let name = String(Substring(fields[1]))
            // A backend counts the proxy's own 502 to 504 too. A server has them as failed connections and responses,
            // and the latter can include its reset requests.
            let resets = number(resetColumn)
            let failures =
                name == "BACKEND" ? resets : number(failedConnectionColumn) &+ max(resets, number(failedResponseColumn))
            return StatisticsRow(
                backend: String(Substring(fields[0])), server: name == "BACKEND" ? nil : name,
                running: number(runningColumn), requests: number(requestColumn),
                errors: number(serverErrorColumn) &+ failures, milliseconds: number(timeColumn))
        }
    }
}
