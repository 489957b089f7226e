import Access
import DockerAPI
import Glibc
import HTTP
import Model
import Platform

/// Starting, stopping and changing containers.
extension ContainerRoutes {
    func registerChanges(in routes: inout APIRoutes) {
        routes.container.change(.post, "/containers/{id}/start", .write(.container, .all, reach: .never)) {
            try await start($0)
        }
        routes.container.change(.post, "/containers/{id}/stop", .write(.container, .byLabels, reach: .never)) {
            try await stop($0)
        }
        routes.container.change(.post, "/containers/{id}/restart", .write(.container, .byLabels, reach: .never)) {
            try await restart($0)
        }
        routes.container.change(.post, "/containers/{id}/kill", .write(.container, .byLabels, reach: .never)) {
            try await kill($0)
        }
        routes.container.change(.post, "/containers/{id}/pause", .write(.container, .byLabels, reach: .never)) {
            request in
            try await engine.pause(try await find(request).id)
            return HTTPResponse(.noContent)
        }
        routes.container.change(.post, "/containers/{id}/unpause", .write(.container, .byLabels, reach: .never)) {
            request in
            try await engine.unpause(try await find(request).id)
            return HTTPResponse(.noContent)
        }
        routes.container.change(.post, "/containers/{id}/rename", .write(.container, .all, reach: .possible)) {
            try await rename($0)
        }
        routes.container.change(.delete, "/containers/{id}", .write(.container, .all, reach: .never)) {
            try await remove($0)
        }
        routes.node.change(.delete, "/containers/{id}/{alias}", .write(.container, .all, reach: .never)) { request in
            guard request.query.flag("link") else {
                throw HTTPError(.notFound, "No such container. Use --link to remove a link")
            }
            try await engine.removeLink(request.capture("alias"), of: find(request).id)
            return HTTPResponse(.noContent)
        }
    }

    private func start(_ request: HTTPRequest) async throws -> HTTPResponse {
        let record = try await find(request)
        if record.state == .paused {
            throw EngineError(.conflict, "cannot start a paused container, try unpause instead")
        }
        if record.isAlive || record.isRestarting { return HTTPResponse(.notModified) }
        try Self.refuseEndedTask(record)
        do {
            try await engine.start(record.id)
        } catch let error as EngineError where error.code == .conflict {
            // Another client may have started it meanwhile.
            guard (try? await engine.record(record.id).isAlive) == true else { throw error }
            return HTTPResponse(.notModified)
        }
        return HTTPResponse(.noContent)
    }

    private func kill(_ request: HTTPRequest) async throws -> HTTPResponse {
        let record = try await find(request)
        let signal = try SignalName.number(request.query["signal"] ?? "KILL")
        if signal == SIGKILL {
            try await engine.killAndWait(record.id)
        } else {
            try await engine.kill(record.id, signal: signal)
        }
        return HTTPResponse(.noContent)
    }

    /// How long the request lets a container take to stop; -1 is without end.
    private static func grace(_ request: HTTPRequest) throws -> Duration? {
        try request.query.integer("t").map { .seconds($0 < 0 ? 315_360_000 : min($0, 315_360_000)) }
    }

    /// The signal that the request wants instead of the container's own.
    private static func stopSignal(_ request: HTTPRequest) throws -> Int32? {
        guard let name = request.query["signal"], !name.isEmpty else { return nil }
        return try SignalName.number(name)
    }

    private func stop(_ request: HTTPRequest) async throws -> HTTPResponse {
        let record = try await find(request)
        // One that is being started is stopped as soon as it runs.
        guard record.isAlive || record.isRestarting || record.state == .starting || record.life.userRestarts > 0 else {
            return HTTPResponse(.notModified)
        }
        let (grace, signal) = (try Self.grace(request), try Self.stopSignal(request))
        try await engine.stop(record.id, grace: grace, signal: signal)
        return HTTPResponse(.noContent)
    }

    private func restart(_ request: HTTPRequest) async throws -> HTTPResponse {
        let (record, grace, signal) = (try await find(request), try Self.grace(request), try Self.stopSignal(request))
        try Self.refuseEndedTask(record)
        if let service = record.serviceName, record.isAlive {
            throw EngineError(
                .conflict,
                "\(record.name) is a task, which cannot start again once it has stopped. "
                    + "Run 'clusterctl service restart \(service)' to replace the tasks of its service")
        }
        try await engine.restart(record.id, grace: grace, signal: signal)
        return HTTPResponse(.noContent)
    }

    /// The managers give the slot of an ended task to its successor, which writes to the same volumes and folders.
    private static func refuseEndedTask(_ record: ContainerRecord) throws(EngineError) {
        guard !record.isStandalone, !record.isAlive, !record.isRestarting else { return }
        let written = record.specification.mounts.first { mount in
            let isFolder = mount.type == "bind" && !FolderPath.isSystem(FolderPath.normalized(mount.source ?? ""))
            return !mount.isReadOnly && (mount.volumeName != nil || isFolder)
        }
        guard let written else { return }
        throw EngineError(
            .conflict,
            "\(record.name) is a task that has exited. It would write to \(written.target) at the same time as "
                + "its successor, which corrupts a database. Start its service instead")
    }

    private func rename(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard let name = request.query["name"], !name.isEmpty else {
            throw HTTPError(.badRequest, "Neither old nor new names may be empty")
        }
        // Other containers may join the network of the one with this name.
        try await engine.rename(try await enter(request).id, to: name)
        return HTTPResponse(.noContent)
    }

    private func remove(_ request: HTTPRequest) async throws -> HTTPResponse {
        let record = try await find(request)
        if request.query.flag("link") {
            throw HTTPError(.badRequest, "\(record.name) is a container. A link is written CONTAINER/ALIAS")
        }
        try await engine.remove(
            record.id, force: request.query.flag("force"), withVolumes: request.query.flag("v"))
        return HTTPResponse(.noContent)
    }
}
