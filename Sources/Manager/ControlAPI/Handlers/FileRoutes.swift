import Access
import DockerAPI
import HTTP
import Model
import Planning
import Platform
import RouteLabels
import Store

/// Engine API `/secrets` and `/configs`.
struct FileRoutes<Kind: FileObjectKind>: Sendable {
    typealias Object = FileObject<Kind>

    let api: ClusterAPI

    private struct Created: Encodable {
        let id: String

        enum CodingKeys: String, CodingKey { case id = "ID" }
    }

    static func register(in leader: inout LeaderRoutes) {
        let path = "/\(Object.kind)s"
        let write = RouteRights.write(Object.accessKind, .byLabels, reach: .never)
        let read = RouteRights.read(Object.accessKind, .byLabels)
        let show = Object.accessKind == .secret ? read.confidential : read
        leader.get(path, show) { try .json(Self(api: $0).list($1)) }
        leader.post(path + "/create", write.auditingName) { api, request in
            let id = try await Self(api: api).create(try await request.decode(FileSpec.self), for: request)
            return try .json(Created(id: id), status: .created)
        }
        leader.get(path + "/{id}", show) { api, request in
            try .json(api.view(for: request).find(Object.self, try request.capture("id")).shown)
        }
        leader.post(path + "/{id}/update", write) { api, request in
            try await Self(api: api).update(request)
            return HTTPResponse(.ok)
        }
        leader.delete(path + "/{id}", write) { api, request in
            try await Self(api: api).remove(request)
            return HTTPResponse(.noContent)
        }
    }

    private func list(_ request: HTTPRequest) throws -> [Object] {
        let filters = try QueryFilters(request, known: ["id", "name", "names", "label"])
        return try api.view(for: request).all(Object.self).filter { object in
            filters.allowID(object.id)
                && filters.allow("name") { object.spec.name.hasPrefix($0) }
                && filters.allow("names") { object.spec.name == $0 }
                && filters.matchLabels(object.spec.labels ?? [:])
        }.map(\.shown)
    }

    private func create(_ given: FileSpec, for request: HTTPRequest) async throws -> String {
        let spec = try checkingTemplate(of: given)
        try Self.checkName(spec.name)
        let count = spec.data?.bytes.count ?? 0
        guard count > 0, count < FileLimits.dataBytes else {
            throw ServiceValidation.invalid(
                "\(Object.kind) data must be larger than 0 and less than \(FileLimits.dataBytes) bytes")
        }
        let id = Identifier.random()
        try await api.update { transaction in
            try AccessView(transaction.snapshot, for: request).check(.write, Object.accessKind, with: spec.labels)
            guard transaction.snapshot.named(Object.self, spec.name).isEmpty else {
                throw HTTPError(
                    .conflict, "rpc error: code = AlreadyExists desc = \(Object.kind) \(spec.name) already exists")
            }
            try transaction.put(Object(id: id, createdAt: transaction.now, spec: spec))
        }
        return id
    }

    private func checkingTemplate(of given: FileSpec) throws -> FileSpec {
        guard let driver = given.templating?.name, !driver.isEmpty else {
            return FileSpec(name: given.name, labels: given.labels, data: given.data?.bytes)
        }
        guard driver == FileTemplate.driver else {
            throw ServiceValidation.invalid(
                "unknown template driver '\(driver.prefix(80))'. Use \(FileTemplate.driver)")
        }
        do { _ = try FileTemplate(given.data?.bytes ?? [], name: given.name) } catch {
            throw ServiceValidation.invalid(error.description)
        }
        return given
    }

    static func checkName(_ name: String) throws {
        guard !name.isEmpty else { throw ServiceValidation.invalid("name must be provided") }
        let bytes = Array(name.utf8)
        guard bytes.count <= FileLimits.nameBytes, bytes.first?.isAlphanumeric == true,
            bytes.last?.isAlphanumeric == true,
            bytes.allSatisfy({ $0.isAlphanumeric || [45, 46, 95].contains($0) })
        else {
            throw ServiceValidation.invalid(
                "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be "
                    + "[a-zA-Z0-9]")
        }
    }

    /// Labels alone can change.
    private func update(_ request: HTTPRequest) async throws {
        let reference = try request.capture("id")
        let seen = try api.seenVersion(request)
        let spec = try await request.decode(FileSpec.self)
        try await api.update { transaction in
            let view = try AccessView(transaction.snapshot, for: request)
            var object = try view.find(Object.self, reference, for: .write)
            try api.check(object, isAt: seen)
            try view.check(.write, Object.accessKind, with: spec.labels)
            // Clients that deploy stacks send the data once more.
            let isSame =
                spec.data == object.spec.data && spec.templating?.name ?? "" == object.spec.templating?.name ?? ""
            guard spec.name == object.spec.name, spec.data == nil || isSame else {
                throw ServiceValidation.invalid("only updates to Labels are allowed")
            }
            object.spec.labels = spec.labels
            try transaction.put(object)
        }
    }

    private func remove(_ request: HTTPRequest) async throws {
        let reference = try request.capture("id")
        try await api.update { transaction in
            let view = try AccessView(transaction.snapshot, for: request)
            let object = try view.find(Object.self, reference, for: .write)
            let users = transaction.snapshot.all(Service.self).filter { $0.mayUse(object) }
                .map { view.shows($0) ? $0.spec.name ?? $0.id : "another" }.sorted()
            guard users.isEmpty else {
                throw ServiceValidation.invalid(
                    "\(Object.kind) '\(object.spec.name)' is in use by the following "
                        + "service\(users.count == 1 ? "" : "s"): \(users.joined(separator: ", "))")
            }
            let volumes = transaction.snapshot.all(CSIVolume.self) { volume in
                volume.spec.secrets?.contains { transaction.snapshot.secret(for: $0)?.id == object.id } == true
            }
            if let volume = volumes.first {
                let name = view.shows(volume) ? "the volume \(volume.volumeName)" : "another team's volume"
                throw ServiceValidation.invalid("\(Object.kind) '\(object.spec.name)' is in use by \(name)")
            }
            transaction.delete(Object.self, object.id)
        }
    }
}

extension Service {
    /// Whether it uses a secret or config, or would after a rollback that may come by itself, or has tasks of its former version.
    fileprivate func mayUse<Kind>(_ file: FileObject<Kind>) -> Bool {
        let mayRollBack =
            UpdateState.isUnderWay(updateStatus?.state) || updateStatus?.awaitsPromotion == true || serving != nil
        return [spec, mayRollBack ? previousSpec : nil].contains { spec in
            spec?.taskTemplate.containerSpec?.files.contains { $0.id == file.id } == true
                || RouteLabels.files(Kind.kind, in: spec?.labels).contains {
                    $0.lowercased() == file.spec.name.lowercased()
                }
        }
    }
}
