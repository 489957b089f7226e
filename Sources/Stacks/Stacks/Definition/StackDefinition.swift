import APIClient
package import Compose
package import Model
import Platform

/// What a stack is made from, as the managers keep it: enough to make it again with another override, on any machine.
package struct StackSource: Codable, Sendable, Equatable {
    /// The most bytes of its JSON.
    package static let limit = 16 << 20

    /// The Compose files in one text, without the override. See `Project.text(with:)`.
    var project: String
    /// The sources of the mounts in it that the files name by relative paths.
    var projectPaths: [String]
    /// The values in it that no service may show.
    var hiddenValues: [String]
    /// The commit.
    var revision: String?
    /// Whether the objects get the labels of the stack's record, as they do from a push or a template.
    var takesLabels = false
    /// The host that the stack gets if it has no route.
    var host: String?
    package var template: AppTemplate?

    enum CodingKeys: String, CodingKey {
        case project = "Project"
        case projectPaths = "ProjectPaths"
        case hiddenValues = "HiddenValues"
        case revision = "Revision"
        case takesLabels = "TakesLabels"
        case host = "Host"
        case template = "Template"
    }
}

/// A stack as its source, its override and its variables define it. Every way to deploy makes its release from one of these.
package struct StackDefinition: Sendable {
    package var stack: Stack
    private(set) var source: StackSource
    /// Nil if the managers keep none.
    private let override: StackOverride?
    private var variableNames: Set<String>
    /// The stack's variables as `NAME=VALUE`.
    private let assignments: Set<String>
    /// The stack's logins, as `StackSettings.logins` has them.
    package let logins: [String: String]

    /// - Parameters:
    ///   - given: the source, which was read with the stack's variables.
    ///   - settings: with the override and the variables; nil if the managers have none.
    ///   - revision: the commit of the source.
    package init(
        _ name: String, of given: Project, from sources: ProjectSources, settings: PushSettings?,
        revision: String? = nil
    ) throws(ComposeError) {
        var (project, override) = (given, settings?.override)
        if var own = override {
            try project.apply(&own, revision: revision, variables: settings?.stack.variables.mapValues(\.value) ?? [:])
            override = own
        }
        self.override = override
        assignments = Set((settings?.stack.variables ?? [:]).map { "\($0.key)=\($0.value.value)" })
        logins = settings?.stack.logins ?? [:]
        var sources = sources
        sources.sharesDigests = settings?.sharesDigests == true
        stack = try Stack(name, of: project, from: sources)
        if let record = settings?.stack {
            stack.share(labels: (record.owner?.team?.labels ?? [:]).merging(record.labels) { $1 })
        }
        variableNames = project.variableNames
        let text = given.text(with: stack.files)
        source = StackSource(
            project: text, projectPaths: stack.relativeSources.keys.sorted(),
            hiddenValues: sources.hiddenValues.sorted(),
            revision: revision)
    }

    /// Makes a stack again from the source that the managers keep. It builds nothing and sends no files.
    ///
    /// - Parameter former: the release that has the source. Its mounts stand for the files of the project.
    package init(again source: StackSource, of former: ReleaseSpec, settings: PushSettings) throws(ComposeError) {
        let path = "/source"
        var sources = ProjectSources(folder: "/") { _ in
            nil
        } read: { name, _ in
            if name == "/.env" { return nil }
            guard name == path else { throw Failure("the managers do not keep it. Deploy the stack from its files") }
            return Array(source.project.utf8)
        }
        sources.hiddenValues = source.hiddenValues + settings.stack.variables.values.filter(\.isHidden).map(\.value)
        var request = Project.Request(files: [path], name: former.stack.name)
        request.profiles = ["*"]
        try self.init(
            former.stack.name, of: try Project(request, from: sources), from: sources, settings: settings,
            revision: source.revision)
        self.source = source
        variableNames = variableNames.union(former.variableNames ?? [])
        let earlier = former.definedSpecs
        for (index, service) in stack.services.enumerated() {
            stack.services[index].build = nil
            let mounts = service.spec.taskTemplate.containerSpec?.mounts ?? []
            let isOfProject = { (mount: Mount) in
                mount.type == .bind && source.projectPaths.contains(mount.source ?? "")
            }
            guard mounts.contains(where: isOfProject) else { continue }
            let placed = earlier[service.name]?.taskTemplate.containerSpec?.mounts ?? []
            let own = mounts.map { mount in
                isOfProject(mount) ? placed.first { $0.target == mount.target } ?? mount : mount
            }
            // A folder has a further mount for each part of it that has a volume of its own.
            let parts = placed.filter { part in
                part.volumeOptions?.seed != nil && !own.contains { $0.target == part.target }
            }
            stack.services[index].spec.taskTemplate.containerSpec?.mounts = own + parts
        }
        if source.takesLabels { complete(host: source.host, labels: settings.stack.labels) }
    }

    /// Adds what the cluster gives to a stack from a push or a template.
    mutating func complete(host: String?, labels: [String: String]) {
        source.takesLabels = true
        source.host = host
        if let host { stack.addRoute(on: host) }
        stack.add(labels: labels)
    }

    /// Notes variables that the source has used before it became a Compose project.
    package mutating func noteUse(of names: some Sequence<String>) { variableNames.formUnion(names) }

    /// The release that deploys it.
    package func release(prunes: Bool) -> ReleaseSpec {
        var release = ReleaseSpec(stack, prunes: prunes)
        release.use(logins: logins)
        guard let override else {
            // Earlier managers refuse a release with members that they do not know.
            for index in stack.services.indices {
                release.stack.services[index].optionalDependencies = nil
                release.stack.services[index].restartsWith = nil
            }
            return release
        }
        release.override = override
        release.sourceContent = source
        let received = stack.services.flatMap { service -> [String] in
            let container = service.spec.taskTemplate.containerSpec
            let arguments: [String] = (service.build?.arguments ?? [:]).map { "\($0.key)=\($0.value)" }
            // A value that is written in the files does not come from the variable of the same name.
            let plain: [String] = ((container?.env ?? []) + arguments).filter(assignments.contains)
            var names: [String] = plain.map { String($0.cut(byte: "=").before) }
            names += (container?.secrets ?? []).compactMap(\.file?.variable)
            names += (service.build?.secrets ?? [:]).keys
            return names
        }
        release.variableNames = variableNames.union(received).sorted()
        return release
    }
}
