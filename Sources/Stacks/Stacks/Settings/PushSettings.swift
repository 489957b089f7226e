package import APIClient
package import Compose
import HTTP
package import Model

/// All settings that a deployment needs: the answer to `GET /cluster/stacks/NAME/settings`.
package struct PushSettings: Codable, Sendable {
    /// At version 0 if none are stored.
    package var stack: StackSettings
    /// Without the domain if the caller may not use the stack's host in it.
    package var cluster: GitSettings
    /// The ports of the proxy.
    package var listeners: ProxyListeners?
    package var readsTraefikLabels: Bool?
    /// The address of the stack's webhook; nil if it has none, or the dashboard has no host.
    package var webhookURL: String?
    /// The one in force; nil for a preview.
    package var override: StackOverride?
    /// The services that an edit of the override can change, because the managers have their source.
    package var editableServices: [String]?
    /// The repositories of the images that the stack owns.
    package var images: [String]?
    /// The names of `StackSettings.grantedNetworks`.
    package var grantedNetworks: [String]?
    /// For a preview or a staging stack, the running services of its stack. The client adds them.
    package var parentServices: [ServiceSpec] = []
    /// See `ProjectSources.sharesDigests`.
    package var sharesDigests: Bool?
    /// Always true. Without it, clusterctl 0.6.0 sends no `ReleaseSpec.variableUse`.
    package var tracksVariables: Bool? = true
    /// The status of each variable in the definition in force; nil if that is unknown, or the stack is not deployed.
    package var variableStatuses: [String: VariableUse.Status]?
    /// The two parts of `override`, for the dashboard.
    package var overrideFile: String?
    package var commandValues: [StackOverride.CommandValue]?
    /// Whether an edit also gives the kept source the variables that are pending. It is not sent.
    package var appliesVariables = false
    /// A Compose file of the kept source that an edit replaces. It is not sent.
    var editedFile: (path: String, text: String)?

    /// The names of the variables whose changes the tasks do not have yet; sorted.
    package var pendingVariables: [String] { (variableStatuses ?? [:]).filter { $0.value == .pending }.keys.sorted() }

    package init(stack: StackSettings, cluster: GitSettings) {
        self.stack = stack
        self.cluster = cluster
    }

    /// The settings of the proxy that decide about the routes of a preview.
    var proxy: ProxySettings {
        var proxy = ProxySettings()
        proxy.httpPort = listeners?.httpPort
        proxy.httpsPort = listeners?.httpsPort
        proxy.readsTraefikLabels = readsTraefikLabels
        return proxy
    }

    enum CodingKeys: String, CodingKey {
        case stack = "Stack"
        case cluster = "Cluster"
        case listeners = "Listeners"
        case readsTraefikLabels = "TraefikLabels"
        case webhookURL = "WebhookURL"
        case override = "Override"
        case editableServices = "EditableServices"
        case images = "Images"
        case grantedNetworks = "GrantedNetworks"
        case sharesDigests = "SharesDigests"
        case tracksVariables = "TracksVariables"
        case variableStatuses = "VariableStatuses"
        case overrideFile = "OverrideFile"
        case commandValues = "CommandValues"
    }
}

extension EngineClient {
    package func settings(of stack: String) async throws -> PushSettings {
        var settings = try await fetch(PushSettings.self, ["cluster", "stacks", stack, "settings"])
        if let production = settings.stack.staging?.production {
            settings.parentServices = try await services(inStack: production).map(\.spec)
        }
        return settings
    }

    /// Reads, edits and writes the settings of a stack; again if somebody else has written them in between.
    ///
    /// - Returns: false if the edit has changed nothing.
    @discardableResult
    package func editSettings(of stack: String, _ edit: (inout StackSettings) throws -> Void) async throws -> Bool {
        try await Retry.outOfSequence {
            let former = try await settings(of: stack)
            var edited = former.stack
            try edit(&edited)
            guard edited != former.stack else { return false }
            try await call(.post, ["cluster", "stacks", stack, "settings"], json: edited)
            return true
        }
    }
}
