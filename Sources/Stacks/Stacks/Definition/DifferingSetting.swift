package import APIClient
import Compose
package import Model
import Platform

/// A setting in which a running stack differs from its source: the Compose files, the commit or the template.
package struct DifferingSetting: Encodable, Equatable {
    /// Where a setting comes from.
    package enum Origin: String, Encodable {
        case overrideFile = "override file"
        /// Also the dashboard.
        case command
        case variable
        /// `service update`, or the same through the API.
        case manualChange = "manual change"
        case imageUpdate = "image update"
        /// `service scale`, or automatic scaling.
        case scaling
    }

    /// As the files name it; nil for a setting of the whole stack.
    package let service: String?
    /// Its Compose keys. A manual change has the path in the Engine API instead.
    package let setting: String
    /// Nil if it is or contains a secret.
    package let value: String?
    package let origin: Origin

    enum CodingKeys: String, CodingKey {
        case service = "Service"
        case setting = "Setting"
        case value = "Value"
        case origin = "Origin"
    }
}

extension EngineClient {
    /// The settings in which a stack differs from the source of one of its releases.
    package func differingSettings(of release: StackRelease) async throws -> [DifferingSetting] {
        let (spec, settings) = (try await spec(of: release), try await settings(of: release.stack))
        var list = DifferenceList(variables: settings.stack.variables)
        for (name, variable) in settings.stack.variables.sorted(by: { $0.key < $1.key }) {
            let status = settings.variableStatuses?[name] ?? .applied
            guard status != .unused, status != .overridden else { continue }
            let value = variable.value + (status == .applied ? "" : " (\(status.rawValue))")
            list.add(name, of: nil, value: variable.isSecret ? nil : value, from: .variable)
        }
        if settings.override?.isEmpty == false, let source = try await source(of: release) {
            for setting in try StackDefinition(again: source, of: spec, settings: settings).overridden {
                list.add(
                    setting.key, of: setting.service,
                    value: setting.isConfidential ? nil : setting.value ?? "(removed)",
                    from: setting.isFromCommand ? .command : .overrideFile)
            }
        }
        try list.addChanges(since: spec, in: try await StackState.load(self))
        return list.settings
    }
}

private struct DifferenceList {
    private(set) var settings: [DifferingSetting] = []
    /// The values of secrets, also as they stand in JSON.
    private let secrets: [String]

    init(variables: [String: StackSettings.Variable]) {
        secrets = variables.values.filter(\.isSecret).flatMap {
            [$0.value, String(JSON.quoted($0.value).dropFirst().dropLast())]
        }
    }

    mutating func add(_ setting: String, of service: String?, value: String?, from origin: DifferingSetting.Origin) {
        let shown = value.flatMap { text in secrets.contains { text.cut(bytes: $0).after != nil } ? nil : text }
        settings.append(DifferingSetting(service: service, setting: setting, value: shown, origin: origin))
    }

    /// Adds what users, automatic updates and scaling have changed in the services themselves.
    mutating func addChanges(since release: ReleaseSpec, in state: StackState) throws {
        let present = state.services(of: release.stack.name).filter { !$0.spec.isOneTimeCommand }
        let (running, defined) = (present.byName, release.definedSpecs)
        var stack = release.stack
        stack.files = []
        for (index, service) in stack.services.enumerated() {
            var wanted = defined[service.name] ?? service.spec
            defer { stack.services[index].spec = wanted }
            guard let spec = running[service.name]?.spec else {
                add("service", of: service.key, value: "(removed)", from: .manualChange)
                continue
            }
            if let image = spec.labels?[Label.updatedImage.name],
                PinnedImage(image).familiarName == spec.pinnedImage.familiarName
            {
                add("image", of: service.key, value: image, from: .imageUpdate)
                wanted.labels?[Label.updatedImage.name] = image
                wanted.taskTemplate.containerSpec?.image = image
            }
            // A member of a group has the mode of its main service.
            if spec.group == nil, let replicas = spec.mode?.replicated?.replicas,
                replicas != wanted.mode?.replicated?.replicas ?? 1
            {
                let value = "\(replicas)" + (spec.isScaled ? " (automatic)" : "")
                add("deploy.replicas", of: service.key, value: value, from: .scaling)
                wanted.mode = spec.mode
            }
        }
        // What remains is what a deployment of the same definition would set back.
        let objects = ObjectNames(state)
        for change in try StackChanges(stack, from: state).services {
            guard let existing = change.existing else { continue }
            for difference in try SpecDifference.list(change.spec, objects.naming(existing.spec)) {
                // A text that is cut off may end with the beginning of a secret.
                let value = !secrets.isEmpty && difference.text.contains("…") ? "changed" : difference.text
                add(difference.path, of: change.service.key, value: value, from: .manualChange)
            }
        }
        for name in present.compactMap(\.name) where defined[name] == nil {
            add("service", of: name, value: "(not in the source)", from: .manualChange)
        }
    }
}
