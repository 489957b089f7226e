import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// `/cluster/alerts`: the list of alerts, their silences and their receivers.
struct AlertRoutes: Sendable {
    private enum Limits {
        static let receivers = 16
        static let silences = 100
        static let silenceSeconds: Int64 = 366 * 86_400
        /// The maximum length of a silence's match, and of its comment.
        static let textBytes = 300
        static let bodyBytes = 64 << 10
        /// A new leader answers calls a moment before its loops run.
        static let termWait: Duration = .seconds(4)
        static let termPoll: Duration = .milliseconds(50)
    }

    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/alerts", .open) { api, request in
            try .json(await Self(api: api).loop().alerts(for: try api.view(for: request)))
        }
        leader.get("/cluster/alerts/silences", .read(.cluster, .all)) { api, _ in
            try .json(api.snapshot.alertSettings.silences.filter { $0.until > api.now() })
        }
        leader.post("/cluster/alerts/silences", .write(.cluster, .all, reach: .never)) { api, request in
            try .json(
                try await Self(api: api).silence(request.decode(AlertSilence.Request.self, upTo: Limits.bodyBytes)))
        }
        leader.delete("/cluster/alerts/silences", .write(.cluster, .all, reach: .never)) { api, request in
            try await Self(api: api).endSilence(of: request.query["match"] ?? "")
            return HTTPResponse(.noContent)
        }
        leader.get("/cluster/alerts/receivers", .read(.cluster, .all)) { api, _ in try .json(Self(api: api).receivers) }
        leader.post("/cluster/alerts/receivers", .admin(.cluster, .all).auditingName) { api, request in
            try await Self(api: api).add(request.decode(AlertReceiver.self, upTo: Limits.bodyBytes))
            return HTTPResponse(.noContent)
        }
        leader.delete("/cluster/alerts/receivers/{name}", .admin(.cluster, .all)) { api, request in
            let routes = Self(api: api)
            try await routes.replaceReceiver(named: try routes.receiver(of: request).name, by: nil)
            return HTTPResponse(.noContent)
        }
        leader.post("/cluster/alerts/receivers/{name}/test", .admin(.cluster, .all)) { api, request in
            let routes = Self(api: api)
            try await routes.test(try routes.receiver(of: request))
            return HTTPResponse(.noContent)
        }
    }

    /// The loop of the present term.
    func loop() async throws -> AlertLoop {
        try await api.clock.poll(every: Limits.termPoll, within: Limits.termWait) {
            api.feature(MonitoringFeature.self).alerts != nil
        }
        guard let loop = api.feature(MonitoringFeature.self).alerts else { throw HTTPError.notLeading }
        return loop
    }

    private func change(_ body: (inout AlertSettings, inout AlertJournal) throws -> Void) async throws {
        try await api.update { transaction in
            let snapshot = transaction.snapshot
            var (settings, journal) = (snapshot.alertSettings, snapshot.alertJournal)
            try body(&settings, &journal)
            if settings != snapshot.alertSettings { try transaction.put(settings) }
            if journal != snapshot.alertJournal { try transaction.put(journal) }
        }
    }

    private func silence(_ request: AlertSilence.Request) async throws -> AlertSilence {
        guard (1...Limits.silenceSeconds).contains(request.seconds) else {
            throw Refusal(.invalid, "a silence lasts from one second to one year")
        }
        guard !request.match.isEmpty,
            max(request.match.utf8.count, request.comment?.utf8.count ?? 0) <= Limits.textBytes
        else {
            throw Refusal(.invalid, "a silence needs a match. Match and comment have up to \(Limits.textBytes) bytes")
        }
        let now = api.now()
        let silence = AlertSilence(
            match: request.match, until: Timestamp(seconds: now.seconds + request.seconds), comment: request.comment)
        try await change { settings, _ in
            let others = settings.silences.filter { $0.until > now && $0.match != silence.match }
            guard others.count < Limits.silences else {
                throw Refusal(
                    .invalid, "there are \(Limits.silences) silences already. Silence a kind or a stack instead")
            }
            settings.silences = (others + [silence]).sorted { $0.match < $1.match }
        }
        return silence
    }

    private func endSilence(of match: String) async throws {
        try await change { settings, _ in
            guard let index = settings.silences.firstIndex(where: { $0.match == match }) else {
                throw Refusal(.notFound, "there is no silence of '\(match.prefix(Limits.textBytes))'")
            }
            settings.silences.remove(at: index)
        }
    }

    private var receivers: [AlertReceiver] {
        let snapshot = api.snapshot
        return snapshot.alertSettings.receivers.map { receiver in
            var shown = receiver.shown
            shown.failure = snapshot.alertJournal.failures[receiver.name]
            return shown
        }
    }

    private func receiver(of request: HTTPRequest) throws -> AlertReceiver {
        let name = try request.capture("name")
        guard let receiver = api.snapshot.alertSettings.receivers.first(where: { $0.name == name }) else {
            throw Refusal(.notFound, "receiver \(name.prefix(Limits.textBytes)) not found")
        }
        return receiver
    }

    private func add(_ given: AlertReceiver) async throws {
        var receiver = given
        receiver.failure = nil
        try receiver.validate()
        try await replaceReceiver(named: receiver.name, by: receiver)
    }

    /// A receiver with changed settings is a new one: it is sent the alerts that are open.
    private func replaceReceiver(named name: String, by receiver: AlertReceiver?) async throws {
        try await change { settings, journal in
            guard settings.receivers.first(where: { $0.name == name }) != receiver else { return }
            let all = settings.receivers.filter { $0.name != name } + [receiver].compactMap(\.self)
            guard all.count <= Limits.receivers else {
                throw Refusal(.invalid, "a cluster can have \(Limits.receivers) receivers. Remove one first")
            }
            settings.receivers = all.sorted { $0.name < $1.name }
            journal.forgetReceivers { $0 == name }
        }
    }

    private func test(_ receiver: AlertReceiver) async throws {
        let failure = try await loop().test(receiver)
        try await change { _, journal in journal.failures[receiver.name] = failure }
        if let failure {
            throw HTTPError(.conflict, "the test did not reach the receiver \(receiver.name): \(failure)")
        }
    }
}
