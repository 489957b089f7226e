import APIClient
import Access
import Backups
import Compose
import ControlAPI
import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// The settings of stacks, and those of the cluster for `git push`.
enum StackSettingsRoutes {
    static func register(in leader: inout LeaderRoutes) {
        // Variables are shown only to those who may deploy the stack, who could read them in any case.
        let write = RouteRights.write(.service, .byLabels, reach: .never)
        leader.get("/cluster/stacks/{name}/settings", write) { api, request in
            return try .json(show(try request.capture("name"), to: try api.view(for: request), api))
        }
        leader.post("/cluster/stacks/{name}/settings", write) { api, request in
            let given = try await request.decode(StackSettings.self, upTo: StackSettings.Limits.bytes)
            do { try given.validate() } catch { throw Refusal(.invalid, "\(error)") }
            guard given.id == (try request.capture("name")) else {
                throw Refusal(.invalid, "the settings are those of another stack")
            }
            try await api.update { try store(given, request, api, in: &$0) }
            return HTTPResponse(.noContent)
        }
        leader.get("/cluster/git", .read(.cluster, .all)) { api, _ in try .json(api.snapshot.gitSettings(at: api.now()))
        }
        leader.post("/cluster/git", .admin(.cluster, .all)) { api, request in
            let given = try await request.decode(GitSettings.self, upTo: 64 << 10)
            try validate(given)
            try await api.update { transaction in
                var settings = transaction.snapshot.gitSettings(at: transaction.now)
                try api.check(settings, isAt: given.version.index)
                (settings.domain, settings.baseImages) = (given.domain, given.baseImages)
                settings.submoduleHosts = given.submoduleHosts
                try transaction.put(settings)
            }
            return HTTPResponse(.noContent)
        }
    }

    private static func show(_ stack: String, to view: AccessView, _ api: ClusterAPI) throws -> PushSettings {
        let now = api.now()
        try view.checkOwner(of: stack)
        var settings = view.snapshot.get(StackSettings.self, stack) ?? StackSettings(of: stack, at: now)
        if let pause = view.snapshot.pause(ofFollowing: settings, at: now) { settings.upstream?.problem = pause }
        settings.upstream = settings.upstream?.shown
        var cluster = view.snapshot.gitSettings(at: now)
        let host = cluster.host(of: stack).flatMap(RouteHost.init)
        if host.map({ view.policy?.allows(routeOn: $0, labels: settings.accessLabels(in: view.snapshot)) ?? true })
            != true
        {
            cluster.domain = nil
        }
        var answer = PushSettings(stack: settings, cluster: cluster)
        if settings.preview == nil { answer.override = try view.snapshot.override(of: stack) ?? StackOverride() }
        answer.overrideFile = answer.override?.fileText
        answer.commandValues = answer.override?.commandValues
        if settings.preview == nil, let basis = try view.snapshot.basis(of: stack) {
            if basis.release.sourceID != nil {
                answer.editableServices = basis.touched.union(basis.spec.stack.services.map(\.name)).sorted()
            }
            if basis.release.state == .done {
                answer.variableStatuses = basis.spec.statuses(of: settings.variables)
                for name in try basis.releases.withheldVariables(specOf: view.snapshot.spec(of:))
                where answer.variableStatuses?[name] == .applied {
                    answer.variableStatuses?[name] = .withheld
                }
            }
        }
        let secrets = view.snapshot.all(Secret.self) { $0.spec.labels?[StackLabel.name] == stack }
        answer.sharesDigests = Stack.sharesDigests(secretLabels: secrets.compactMap(\.spec.labels))
        answer.images = view.snapshot.all(ImageOwner.self) { $0.stack == stack }.map(\.id)
        answer.grantedNetworks = settings.grantedNetworks.map { _ in view.snapshot.grantedNetworkNames(of: stack) }
        let proxy = view.snapshot.proxySettings
        answer.listeners = proxy.listeners
        answer.readsTraefikLabels = proxy.readsTraefikLabels
        if settings.hasWebhook, let host = proxy.dashboardHost {
            answer.webhookURL = proxy.listeners.origin(of: host, isSecure: true) + "\(ProxyRoute.webhookPath)/\(stack)"
        }
        return answer
    }

    /// Stores settings that a caller has sent, if its rights allow the changes.
    static func store(
        _ sent: StackSettings, _ request: HTTPRequest, _ api: ClusterAPI, in transaction: inout Transaction
    ) throws {
        let view = try AccessView(transaction.snapshot, for: request)
        let stored = transaction.get(StackSettings.self, sent.id)
        var given = sent
        given.owner = stored?.owner
        given.grantedNetworks = stored?.grantedNetworks
        given.staging = try view.staging(of: sent, after: stored)
        try view.checkOwner(of: given.id)
        if let parent = given.isolatedFrom, !view.allows(.write, given), stored == nil {
            // Once its record exists, the rights to a stack include its preview or staging stack.
            try view.checkName(given.id, forChildOf: parent)
        } else {
            try view.check(.write, .service, with: given.accessLabels(in: view.snapshot))
        }
        let services = view.snapshot.services(of: given.id)
        for service in services { try view.check(.write, service) }
        let former = stored ?? StackSettings(of: given.id, at: transaction.now)
        try api.check(former, isAt: given.version.index)
        // Variables can change what the containers of the next release run and mount, whoever deploys it.
        if given.variables != former.variables {
            for service in services { try ServiceReach(view: view, isStored: true).check(service.spec) }
        }
        // A preview is removed with its volumes, so no other stack may become one.
        if let preview = given.preview,
            former.preview?.parent != preview.parent || former.preview?.branch != preview.branch,
            stored != nil || !services.isEmpty
                || view.snapshot.contains(ClusterVolume.self, where: { $0.volume.labels?[StackLabel.name] == given.id })
        {
            throw Refusal(
                .invalid,
                "the stack \(given.id) or its volumes exist, and are not a preview of the branch \(preview.branch)")
        }
        try view.snapshot.refuseLeftData(of: former)
        try StackKeyRules.checkExistingKeys(of: .stack(given.id), in: view)
        guard given.preview != nil || former.preview?.hasData != true else {
            throw Refusal(.invalid, "the preview \(given.id) has data of another stack, and must stay a preview")
        }
        var settings = given
        settings.createdAt = former.createdAt
        // Whoever changes the settings of a removed stack prepares its next deployment, so they no longer go with its data.
        settings.keptForVolumes = nil
        settings.preview?.hasData =
            stored == nil ? view.snapshot.copiesData(forPreviewsOf: given.preview?.parent) : former.preview?.hasData
        if let parent = settings.dataSource { try view.checkRight(toDataOf: parent) }
        if given.upstream?.approved ?? [:] != former.upstream?.approved ?? [:] {
            try view.checkRight(toDataOf: given.id)
        }
        settings.claimant = view.claimant(of: given, after: former)
        let secrets = [\StackSettings.variables, \.previewVariables].flatMap { variables in
            given[keyPath: variables].filter { $0.value.isSecret && former[keyPath: variables][$0.key] != $0.value }
        }
        if !secrets.isEmpty { try view.checkClaim(of: settings) }
        settings.upstream = try given.upstream?.completed(from: former.upstream)
        settings.upstream?.authorID =
            given.upstream?.token != nil ? request.headers[AccessToken.callerField] : former.upstream?.authorID
        // Clients send back what they were shown. A pause ends with its cause.
        if given.upstream?.problem == view.snapshot.pause(ofFollowing: former, at: transaction.now),
            given.upstream?.problem != nil
        {
            settings.upstream?.problem = former.upstream?.problem
            settings.upstream?.hasCommitFailed = former.upstream?.hasCommitFailed == true
        }
        // The leader sends requests to the address, and deploys with other rights than the caller's.
        if settings.upstream != nil, settings != former {
            try view.check(
                .admin, .service, with: given.accessLabels(in: view.snapshot), for: "a stack that follows a repository")
        }
        try transaction.put(settings)
        if settings.hasWebhook, case var proxy = transaction.proxyConfiguration,
            proxy.takesWebhooks != true
        {
            proxy.takesWebhooks = true
            try transaction.put(proxy)
        }
    }

    private static func validate(_ settings: GitSettings) throws {
        if let domain = settings.domain, RouteHost("stack." + domain) == nil {
            throw Refusal(.invalid, "'\(domain.prefix(80))' is not a domain such as apps.example.com")
        }
        for (language, image) in settings.baseImages {
            guard Language(rawValue: language) != nil else {
                throw Refusal(
                    .invalid,
                    "there is no language '\(language.prefix(40))'. Use one of \(Language.allCases.map(\.rawValue).joined(separator: ", "))"
                )
            }
            guard !image.isEmpty, image.utf8.allSatisfy({ $0.isAlphanumeric || "-._/:@".utf8.contains($0) }) else {
                throw Refusal(.invalid, "'\(image.prefix(80))' is not a valid image name")
            }
        }
    }
}

extension StackSettings {
    fileprivate var hasWebhook: Bool { upstream?.webhookSecret != nil || imageWebhookSecret != nil }
}

extension Snapshot {
    /// Nil for no.
    fileprivate func copiesData(forPreviewsOf stack: String?) -> Bool? {
        stack.flatMap { get(StackSettings.self, $0) }?.previewOptions?.copiesData == true ? true : nil
    }

    fileprivate func gitSettings(at now: Timestamp) -> GitSettings {
        get(GitSettings.self, GitSettings.onlyID) ?? GitSettings(at: now)
    }
}
