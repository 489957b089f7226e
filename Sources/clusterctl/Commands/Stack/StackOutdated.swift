import APIClient
import HTTP
import Model
import Platform
import Stacks

/// Shows which tags of a stack stand for a newer image than the one that runs.
enum StackOutdated: Command {
    static let syntax = Syntax(
        path: ["stack", "outdated"], summary: "Show which services of a stack have a newer image or version",
        positionals: [StackFileArguments.optionalName],
        notes: [
            "Images that the stack builds, and those that its files pin by digest, are skipped.",
            "The command runs the cluster's daily check for newer images. So 'martlet.image.update' may begin an update, in its window.",
            "'clusterctl stack upgrade' deploys the newer builds. 'clusterctl stack edit' sets a newer version.",
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        let services = try await StackServiceNames.load(arguments.positionals[0], session).map(\.value).filter {
            !$0.spec.hasFixedImage
        }
        guard !services.isEmpty else {
            return session.console.warn("The stack builds all its images, or names them by digest")
        }
        var newest: [String: Result<String, any Error>] = [:]
        let (findings, isFresh) = try await findings(of: arguments.positionals[0], session)
        var rows: [Listing.Row] = []
        var images: [String: [PinnedImage]]?
        do { images = try await runningImages(of: arguments.positionals[0], session) } catch let error as EngineError {
            session.console.warn(of: ["the tasks cannot be listed: \(error.plainMessage)"])
        }
        for service in services {
            let image = service.spec.pinnedImage
            let name = service.name ?? service.id
            let found = findings.first { $0.id == service.id }
            // Findings of this moment need no second request, which the registry may count as a pull.
            var digest = found?.digest ?? image.digest
            var problem = found == nil ? "not checked" : found?.problem
            if !isFresh || found?.wasAsked != true || found?.gap == .noAnswer {
                if newest[image.name] == nil { newest[image.name] = await Self.digest(of: service.spec, session) }
                digest = try? newest[image.name]?.get()
                if case .failure(let error)? = newest[image.name] { problem = "\(error)" }
            }
            // An update that has failed leaves tasks of the former image.
            let running = images.map { images in
                images[service.id]?.first { $0.digest != nil && $0.digest != image.digest } ?? image
            }
            let state = state(of: running, newest: digest, versions: found?.tags ?? [], problem: problem)
            let tags = found?.tags.joined(separator: ", ") ?? ""
            let versions =
                found?.wasAsked != true ? "not checked" : tags.isEmpty && found?.problem != nil ? "unknown" : tags
            let update = found?.obstacle ?? found?.update.map { "to \(PinnedImage($0).tag), pending" } ?? ""
            let object = [
                "Service": name, "Image": image.name, "Running": running?.digest ?? "", "Newest": digest ?? "",
                "State": state, "Versions": versions, "Update": update,
            ]
            rows.append(
                .init(
                    cells: [
                        name, image.name, running?.digest?.shortened ?? "", digest?.shortened ?? "", state, versions,
                        update,
                    ].map(
                        Terminal.harmless),
                    object: .object(object.mapValues { .string($0) }), id: name))
        }
        try session.show(
            Listing(
                [
                    "SERVICE": "Service", "IMAGE": "Image", "RUNNING": "Running", "NEWEST": "Newest", "STATE": "State",
                    "NEWER VERSIONS": "Versions", "AUTOMATIC UPDATE": "Update",
                ],
                rows: rows))
    }

    /// The images of the stack's running tasks, by the IDs of their services.
    private static func runningImages(of stack: String, _ session: Session) async throws -> [String: [PinnedImage]] {
        let filters = EngineClient.filters(["label": ["\(StackLabel.name)=\(stack)"], "desired-state": ["running"]])
        var images: [String: [PinnedImage]] = [:]
        for task in try await session.engine.fetch([ClusterTask].self, ["tasks"], query: [filters])
        where task.status.state == .running {
            images[task.serviceID, default: []].append(PinnedImage(task.spec.containerSpec?.image ?? ""))
        }
        return images
    }

    private static func state(of image: PinnedImage?, newest: String?, versions: [String], problem: String?) -> String {
        guard let image else { return "unknown: the tasks cannot be listed" }
        guard image.digest != nil else { return "unknown: the service has no digest" }
        guard let newest else { return "unknown: \(problem ?? "")" }
        guard newest == image.digest else { return "outdated" }
        guard versions.isEmpty else { return "newer version" }
        return problem.map { "versions unknown: \($0)" } ?? "up to date"
    }

    /// Has the leader check the registries now. A caller who may only read gets the last findings.
    private static func findings(of stack: String, _ session: Session) async throws -> ([NewerImages], isFresh: Bool) {
        let path = ["cluster", "stacks", stack, "images"]
        do {
            return (try await session.engine.fetch([NewerImages].self, path + ["look"], method: .post), true)
        } catch let error as EngineError where error.status == 403 {
            return (try await session.engine.fetch([NewerImages].self, path), false)
        }
    }

    private static func digest(of spec: ServiceSpec, _ session: Session) async -> Result<String, any Error> {
        do {
            let answer = try await session.engine.fetch(
                JSONValue.self, ["distribution", spec.pinnedImage.name, "json"], headers: await spec.imageLogin(session)
            )
            return .success(answer["Descriptor"]?["digest"]?.text ?? "")
        } catch { return .failure(error) }
    }
}
