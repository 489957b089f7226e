import APIClient
package import Compose
package import Model

/// What a stack is made from, as the managers keep it: enough to make it again with another override, on any machine.
package struct StackSource: Codable, Sendable, Equatable {
    /// The most bytes of its JSON.
    package static let limit = 16 << 20

    /// The Compose files in one text, without the override. See `Project.externalizing(_:)`.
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
    /// The variables that `project` has.
    var variableUse: VariableUse?
    /// Nil for a commit, which is built again instead.
    var inputs: ProjectInputs?
    /// The mounts that stand for the project's files, by the names of the services. The first edit notes them, because the override
    /// may replace them in the release.
    var placedMounts: [String: [Mount]]?
    /// The targets of the relative mounts whose files were never sent, because the override had replaced them. By the names of the
    /// services in the files.
    var unplacedMounts: [String: [String]]?

    /// The names of all variables that the source reads. Nil if services can get further ones, as from a commit or a template.
    var knownVariableNames: [String]? {
        inputs == nil || takesLabels || variableUse?.readsAll == true ? nil : variableUse?.names
    }

    /// The values of the variables that the files were read with. A commit has none but those of its stack.
    package func variableValues() throws(ComposeError) -> [String: String] { try inputs?.values() ?? [:] }

    /// Reads `project`.
    ///
    /// - Parameter applied: the variables that `apply` has just changed. Secrets take their content from these.
    func read(as stack: String, _ variables: [String: StackSettings.Variable], applied: [String: String] = [:])
        throws(ComposeError) -> (Project, ProjectSources)
    {
        let path = "/source"
        var sources = ProjectSources(folder: "/") { name in
            applied[name]
        } read: { [project] name, _ in
            if name == "/.env" { return nil }
            guard name == path else { throw Failure("the managers do not keep it. Deploy the stack from its files") }
            return Array(project.utf8)
        }
        sources.hiddenValues = hiddenValues + variables.values.filter(\.isHidden).map(\.value)
        var request = Project.Request(files: [path], name: stack)
        request.profiles = ["*"]
        return (try Project(request, from: sources), sources)
    }

    /// Gives `project` the variables that have changed since it was read.
    ///
    /// - Returns: their values, and the services that do not get them because they are from another source.
    mutating func apply(_ variables: [String: StackSettings.Variable], in stack: String) throws(ComposeError)
        -> (values: [String: String], skipped: [String])
    {
        let advice = "Store the change without --apply, and run 'clusterctl stack deploy \(stack)' with the files"
        guard let inputs, let changed = variableUse.map({ Set($0.pending(among: variables)) }) else {
            throw ComposeError("the managers cannot apply variables to this deployment of \(stack). \(advice)", at: nil)
        }
        let values = variables.mapValues(\.value)
        let kept = try read(as: stack, variables).0
        let result: Project
        do { result = try inputs.project(changing: changed, to: values, kept: kept) } catch {
            let remedy =
                error.missing == .variable
                ? "Set it with 'clusterctl stack env set \(stack)', and try again"
                : "\(advice), and --build for a build"
            throw ComposeError("\(error.message). \(remedy)", at: error.place)
        }
        let skipped = kept.services.filter { !result.services.contains($0) }
        project = skipped.isEmpty ? result.text : ProjectText.adding(skipped, from: project, to: result.text)
        self.inputs = result.inputs
        // No Compose file has asked to show the secrets that take the place of an env file.
        let hidden = variables.values.filter { $0.isHidden || $0.isSecret && !inputs.replacedFiles.isEmpty }
        hiddenValues = Set(hiddenValues + hidden.map(\.value)).sorted()
        variableUse?.take(changed, from: variables)
        variableUse?.add(newlyRead: result.variableNames, from: variables)
        return (values.filter { changed.contains($0.key) }, skipped)
    }

    /// Gives `project` a new text of one of the Compose files in `inputs`.
    ///
    /// - Returns: the notices about the files, with their lines.
    mutating func replace(
        file path: String, by text: String, _ variables: [String: StackSettings.Variable], in stack: String
    ) throws(ComposeError) -> [Notice] {
        guard let inputs, template == nil else {
            throw ComposeError("the managers do not have the Compose files of \(stack)", at: nil)
        }
        let (kept, sources) = try read(as: stack, variables)
        let result = try inputs.project(replacing: path, by: text, stored: variables.mapValues(\.value), kept: kept)
        // Later errors would name the lines of `project`, which users do not see.
        let notices = try Stack(stack, of: result, from: sources).notices
        project = result.text
        self.inputs = result.inputs
        hiddenValues = Set(sources.hiddenValues).sorted()
        variableUse?.add(newlyRead: result.variableNames, from: variables)
        return notices
    }

    enum CodingKeys: String, CodingKey {
        case project = "Project"
        case projectPaths = "ProjectPaths"
        case hiddenValues = "HiddenValues"
        case revision = "Revision"
        case takesLabels = "TakesLabels"
        case host = "Host"
        case template = "Template"
        case variableUse = "VariableUse"
        case inputs = "Inputs"
        case placedMounts = "PlacedMounts"
        case unplacedMounts = "UnplacedMounts"
    }
}
