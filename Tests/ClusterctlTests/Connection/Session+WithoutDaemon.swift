import HTTP
import Platform

@testable import APIClient
@testable import clusterctl

extension Session {
    /// A session whose requests all fail.
    static func withoutDaemon(console: Console = RecordingConsole().console, time: any TimeSource = SystemTime()) throws
        -> Session
    {
        let endpoint = try Endpoint("unix:///x")
        let failure = Failure("no request is expected")
        let input = Input(
            isTerminal: false, pieces: ThreadedPieces(named: "input") { _ in }, size: { nil }, resized: {},
            signal: { $0[0] })
        return Session(
            endpoint: endpoint, engine: EngineClient(endpoint: endpoint) { _ in throw failure },
            upgrader: { _ in throw failure }, forward: { _ in throw failure }, console: console, input: input,
            format: .table, host: nil, environment: [:], time: time)
    }
}
