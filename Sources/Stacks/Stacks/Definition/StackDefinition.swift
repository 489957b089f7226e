import APIClient
package import Compose
import Model
import Platform

/// A stack as its source, its override and its variables define it. Every way to deploy makes its release from one of these.
package struct StackDefinition: Sendable {
    package var stack: Stack
    private(set) var source: StackSource
    /// Nil if the managers keep none.
    private let override: StackOverride?
    /// The settings that the override changes.
    private(set) var overridden: [OverriddenSetting] = []
    private var variableNames: Set<String>
    private let overrideVariableNames: Set<String>
    /// The stack's variables.
    private let variables: [String: StackSettings.Variable]
    /// The stack's logins, as `StackSettings.logins` has them.
    package let logins: [String: String]

    /// - Parameters:
    ///   - given: the source, which was read with the stack's variables.
    ///   - settings: with the override and the variables; nil if the managers have none.
    ///   - revision: the commit of the source.
    ///   - projectPaths: for a kept source, see `StackSource.projectPaths`.
    package init(
        _ name: String, of given: Project, from sources: ProjectSources, settings: PushSettings?,
        revision: String? = nil, projectPaths: [String] = []
    ) throws(ComposeError) {
        variables = settings?.stack.variables ?? [:]
        logins = settings?.stack.logins ?? [:]
        let values = variables.mapValues(\.value)
        var (project, withFile, override) = (given, given, settings?.override)
        if var own = override {
            project.takeOver(&own)
            var file = own.withoutCommandValues
            try project.apply(&own, revision: revision, variables: values)
            // The file alone may be incomplete.
            if !own.commandValues.isEmpty { try? withFile.apply(&file, revision: revision, variables: values) }
            override = own
        }
        var sources = sources
        sources.sharesDigests = settings?.sharesDigests == true
        if let record = settings?.stack { sources.connections = try StackConnection.all(in: record) }
        stack = try Stack(name, of: project, from: sources)
        let replaced = given.files(replacedIn: project, of: name, from: sources)
        let kept = given.externalizing(replaced + stack.files)
        overridden = override?.compare(kept, withFile: withFile, result: project.externalizing(stack.files)) ?? []
        self.override = override
        // Like the override, connections always have the current values of their variables.
        overrideVariableNames = project.overrideVariableNames.union(
            sources.connections.flatMap { $0.storedNames + [StackConnection.listVariable] })
        variableNames = overrideVariableNames
        source = StackSource(
            project: kept.text, projectPaths: stack.relativeSources.keys.sorted(),
            hiddenValues: sources.hiddenValues.sorted(), revision: revision, variableUse: VariableUse(of: variables),
            inputs: revision == nil ? given.inputs : nil, unplacedMounts: given.relativeMounts(replacedIn: project))
        noteUse(of: given.variableNames, andAll: given.inputs?.replacedFiles.isEmpty == false)
        // Every project asks for HOME, to resolve its paths.
        let hidden = given.variableNames.subtracting(["HOME"]).sorted().filter { name in
            values[name] != nil && sources.variable(name) ?? values[name] != values[name]
        }
        source.variableUse?.overridden = hidden
        if let settings, let staging = settings.stack.staging {
            try stack.isolate(
                as: staging, settings.proxy, running: settings.parentServices, connections: sources.connections,
                projectPaths: projectPaths)
            // Production reads the same `.env` from a commit.
            stack.stagingBuilds = StagingBuilds(of: stack, given) {
                sources.variable($0) ?? (revision == nil ? given.variables[$0] : nil)
            }
        }
        keep(replaced)
        if let record = settings?.stack {
            stack.share(labels: (record.owner?.team?.labels ?? [:]).merging(record.labels) { $1 })
        }
        stack.omissions += overridden.compactMap { $0.omission(in: name) }
        stack.omissions += hidden.map { variable in
            Omission(
                "the stored variable \(variable), because this deployment's environment has another value",
                remedy: "Unset it there, or run 'clusterctl stack env unset \(name) \(variable)'")
        }
    }

    /// Makes a stack again from the source that the managers keep. It builds nothing and sends no files.
    ///
    /// - Parameter former: the release that has the source. Its mounts stand for the files of the project.
    package init(again kept: StackSource, of former: ReleaseSpec, settings: PushSettings) throws(ComposeError) {
        let (name, variables) = (former.stack.name, settings.stack.variables)
        var source = kept
        let (applied, skipped) = settings.appliesVariables ? try source.apply(variables, in: name) : ([:], [])
        var notices: [Notice] = []
        if let (path, text) = settings.editedFile {
            notices = try source.replace(file: path, by: text, variables, in: name)
        }
        let (project, sources) = try source.read(as: name, variables, applied: applied)
        try self.init(
            name, of: project, from: sources, settings: settings, revision: source.revision,
            projectPaths: source.projectPaths)
        // The secrets that have got new values are external objects from now on.
        source.project = self.source.project
        self.source = source
        let placed = Set(notices.map { [$0.subject, $0.key, $0.message] })
        stack.notices = notices + stack.notices.filter { !placed.contains([$0.subject, $0.key, $0.message]) }
        variableNames.formUnion(source.knownVariableNames ?? former.variableNames ?? [])
        keep(former.stack.files.filter(project.refers))
        placeMounts(as: former.definedSpecs)
        if source.takesLabels { complete(host: source.host, labels: settings.stack.labels) }
        stack.omissions += skipped.map { service in
            Omission(
                "the variables of \(service), which only a failed release has defined",
                remedy: "Run 'clusterctl stack deploy \(name)' with the files")
        }
        let pending = source.variableUse?.pending(among: variables) ?? []
        if let omission = Omission(pendingVariables: pending, of: name) { stack.omissions.append(omission) }
    }

    /// Adds secrets and configs of the source that the override has replaced.
    private mutating func keep(_ files: [StackFile]) {
        let names = Set(stack.files.map(\.key))
        stack.files += files.filter { !names.contains($0.key) }
    }

    /// Gives the services the volumes and images that an earlier deployment has made of their relative paths.
    private mutating func placeMounts(as earlier: [String: ServiceSpec]) {
        let running = earlier.mapValues { $0.taskTemplate.containerSpec?.mounts ?? [] }
        let placedMounts = running.merging(source.placedMounts ?? [:]) { $1 }
        source.placedMounts = placedMounts
        for (index, service) in stack.services.enumerated() {
            stack.services[index].build = nil
            var mounts = service.spec.taskTemplate.containerSpec?.mounts ?? []
            let defined = mounts
            // The override has stopped replacing a mount whose files were never sent.
            for target in source.unplacedMounts?[service.key] ?? [] where !overrides(target, of: service) {
                mounts = mounts.compactMap { mount in
                    mount.target == target ? running[service.name]?.first { $0.target == target } : mount
                }
                stack.omissions.append(
                    Omission(
                        "the project's files for \(target) of \(service.name)",
                        remedy: "Deploy the stack from its source again"))
            }
            let isOfProject = { [source] (mount: Mount) in
                mount.type == .bind && source.projectPaths.contains(mount.source ?? "")
            }
            if mounts.contains(where: isOfProject) {
                let placed = placedMounts[service.name] ?? []
                let own = mounts.map { mount in
                    isOfProject(mount) ? placed.first { $0.target == mount.target } ?? mount : mount
                }
                // A folder has a further mount for each part of it that has a volume of its own.
                let parts = placed.filter { part in
                    part.volumeOptions?.seed != nil && !own.contains { $0.target == part.target }
                }
                mounts = own + parts
            }
            if mounts != defined { stack.services[index].spec.taskTemplate.containerSpec?.mounts = mounts }
        }
    }

    private func overrides(_ target: String, of service: StackService) -> Bool {
        overridden.contains { $0.service == service.key && $0.target == target }
    }

    /// Adds what the cluster gives to a stack from a push or a template.
    mutating func complete(host: String?, labels: [String: String]) {
        source.takesLabels = true
        source.host = host
        if let host { stack.addRoute(on: host) }
        stack.add(labels: labels)
    }

    /// Notes variables that the source reads.
    ///
    /// - Parameter andAll: whether it would also read any new variable.
    package mutating func noteUse(of names: some Collection<String>, andAll: Bool = false) {
        variableNames.formUnion(names)
        source.variableUse?.add(names)
        if andAll { source.variableUse?.readsAll = true }
    }

    /// The release that deploys it.
    package func release(prunes: Bool) -> ReleaseSpec {
        var release = ReleaseSpec(stack, prunes: prunes)
        release.use(logins: logins)
        guard let override else { return release }
        release.override = override
        release.stack.dropOptionsOfFormerRoutes(setBy: override)
        release.sourceContent = source
        release.knowsBasis = true
        release.variableUse = source.variableUse?.adding(override: overrideVariableNames, variables)
        release.variableNames = variableNames.union(source.knownVariableNames ?? receivedVariableNames).sorted()
        return release
    }

    /// The variables that services seem to get, because they have the same name and value.
    private var receivedVariableNames: [String] {
        let assignments = Set(variables.map { "\($0.key)=\($0.value.value)" })
        return stack.services.flatMap { service -> [String] in
            let container = service.spec.taskTemplate.containerSpec
            let arguments: [String] = (service.build?.arguments ?? [:]).map { "\($0.key)=\($0.value)" }
            // A value that is written in the files does not come from the variable of the same name.
            let plain: [String] = ((container?.env ?? []) + arguments).filter(assignments.contains)
            var names: [String] = plain.map { String($0.cut(byte: "=").before) }
            names += (container?.secrets ?? []).compactMap(\.file?.variable)
            names += (service.build?.secrets ?? [:]).keys
            return names
        }
    }
}
