package import APIClient
import Compose
import HTTP
import Model
import Platform

/// What a release would change, or why it cannot be made. For clients that cannot read Compose files themselves.
package struct ReleasePlan: Codable, Sendable {
    var errors: [PlanMessage] = []
    /// See `ReleaseSpec.hazards`.
    var hazards: [String] = []
    var warnings: [PlanMessage] = []
    /// The user's changes that it leaves out, which are also among the warnings. Nil if there are none.
    var omissions: [String]?
    var changes: [PlannedObject] = []
    /// The body of the request that deploys it. Nil after an error, and for a rollback.
    var release: ReleaseSpec?

    /// Plans the deployment of a text.
    ///
    /// - Parameter checkRights: throws if the caller may not make the release.
    package init(
        of text: ComposeText, as name: String, _ engine: EngineClient, checkRights: (ReleaseSpec) throws -> Void
    ) async throws {
        var text = text
        if Stack.isName(name), let settings = try? await engine.settings(of: name) {
            text.variables = settings.stack.variables.mapValues(\.value).merging(text.variables ?? [:]) { _, given in
                given
            }
            text.settings = settings
        }
        var spec: ReleaseSpec
        do {
            if let path = text.replaces {
                spec = try await text.edit(file: path, of: name, engine)
            } else {
                spec = try await text.load(as: name).release(prunes: text.prunes ?? false)
                spec.stack = try await placeData(of: spec.stack, engine)
                spec.compose = text.compose
            }
        } catch let failure as Failure {
            errors = PlanMessage.list(failure)
            return
        } catch let error as ComposeError {
            let advice =
                ", because a pasted text has no project directory. Use variables or external secrets, or deploy with 'clusterctl stack deploy'"
            errors = [PlanMessage(error.message + (error.missing == .file ? advice : ""), at: error.place)]
            return
        }
        warnings += spec.stack.notices.map { PlanMessage(placed: $0.description) }
        dropBuilds(from: &spec.stack)
        try checkRights(spec)
        spec.stack.keepRecords(of: ((try? await engine.services(inStack: name)) ?? []).map(\.spec))
        let continuation = try await engine.continuation(of: spec)
        spec = continuation.release
        hazards = continuation.hazards
        warnings += continuation.notes.map { PlanMessage($0) }
        warnings += continuation.setBack.map { PlanMessage("a manual change is set back: \($0)") }
        let compare = { [spec] in try StackChanges(spec.stackToWrite, from: $0).sparing(spec.spared) }
        guard let changes = try await plan(spec, engine, changes: compare) else { return }
        spec.stack.omissions += await OutdatedVolumes.omissions(of: spec.stack, engine)
        warnings += spec.stack.omissionWarnings.map { PlanMessage($0) }
        if !spec.stack.omissions.isEmpty { omissions = spec.stack.omissionWarnings }
        spec.note(changes, built: []) { _ in false }
        // Plans are not audited, so they show no logins. The leader adds them again when it gets the release.
        spec.logins = [:]
        release = spec
    }

    /// Plans a rollback.
    package init(ofRollback spec: ReleaseSpec, _ engine: EngineClient) async throws {
        hazards = await engine.hazards(
            of: spec, over: try await engine.services(inStack: spec.stack.name), returnsData: false)
        let changes = try await plan(spec, engine) { try spec.changes(from: $0) }
        warnings += (changes?.services ?? []).filter(\.isRestored).map {
            PlanMessage("service \($0.service.key) \(StackChanges.ServiceChange.restoredText)")
        }
    }

    /// Gives the relative paths of a text their volumes. A text has no files to fill them with.
    private mutating func placeData(of stack: Stack, _ engine: EngineClient) async throws -> Stack {
        guard !stack.relativeSources.isEmpty else { return stack }
        let places: ProjectPlaces
        do {
            let present = try await engine.services(inStack: stack.name)
            places = try await ProjectPlaces.load(of: stack, present: present, isOnNode: false, engine) { _ in .missing
            }
        } catch let error as EngineError {
            throw HTTPError(HTTPStatus(error.status), error.message, reason: error.reason)
        }
        for volume in places.volumes where volume.presentSeed?.image == nil && (volume.isFile || !volume.exists) {
            guard !volume.isFile else {
                throw ComposeError(
                    "a text cannot send the file \(volume.path). Deploy with 'clusterctl stack deploy'", at: nil)
            }
            warnings.append(PlanMessage("\(volume.path) becomes the volume \(volume.name), which starts empty"))
        }
        return try places.placedStack()
    }

    /// A text has no build context, so its services use the images that exist.
    private mutating func dropBuilds(from stack: inout Stack) {
        for (index, service) in stack.services.enumerated() where service.build != nil {
            stack.services[index].build = nil
            warnings.append(
                PlanMessage(
                    "service \(service.key): nothing is built here, so the image \(service.spec.pinnedImage.name) must exist",
                    at: service.place))
        }
    }

    /// Has the managers check and plan the changes.
    ///
    /// - Returns: nil if they refuse them; `errors` then says why.
    private mutating func plan(
        _ spec: ReleaseSpec, _ engine: EngineClient, changes compare: (StackState) throws -> StackChanges
    ) async throws -> StackChanges? {
        do {
            try spec.validate(as: spec.stack.name)
            let state = try await StackState.load(engine, of: spec.stack.name)
            let found = try compare(state)
            let tasks = try await StackCheck(spec, found, from: state, engine).plans()
            changes = PlannedObject.list(found, prunes: spec.prunes, tasks: tasks)
            warnings += (found.warnings + spec.keptProtections).map { PlanMessage($0) }
            for service in found.services.map(\.service) {
                warnings += (tasks[service.name]?.warnings ?? []).map {
                    PlanMessage("service \(service.key): \($0)", at: service.place)
                }
            }
            return found
        } catch let failure as Failure {
            errors = PlanMessage.list(failure)
            return nil
        } catch let error as EngineError {
            throw HTTPError(HTTPStatus(error.status), error.message, reason: error.reason)
        }
    }

    enum CodingKeys: String, CodingKey {
        case errors = "Errors"
        case hazards = "Hazards"
        case warnings = "Warnings"
        case omissions = "Omissions"
        case changes = "Changes"
        case release = "Release"
    }
}
