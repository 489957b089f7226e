import Compose
import Model
import Platform
import TestSupport

@testable import Stacks

/// For suites that read a commit with these files, as the stack `shop` or as its preview `pr`.
protocol PushedFiles {}

extension PushedFiles {
    func project(
        _ files: [String: String], variables: [String: StackSettings.Variable] = [:], domain: String? = "apps.test",
        isPreview: Bool = false, exposedPorts: [UInt16] = [], edit: (inout PushSettings) -> Void = { _ in }
    ) throws -> PushedProject {
        let folder = try TemporaryDirectory("push")
        for (name, text) in files {
            try Files.createDirectories(Files.parent(of: folder.file(name)))
            try Files.write(folder.file(name), Array(text.utf8))
        }
        var (stack, cluster) = (StackSettings(of: isPreview ? "pr" : "shop", at: .zero), GitSettings(at: .zero))
        (stack.labels, cluster.domain) = (["team": "red"], domain)
        if isPreview { stack.preview = .init(parent: "shop", branch: "x", expiresAt: .zero) }
        var settings = PushSettings(stack: stack, cluster: cluster)
        edit(&settings)
        return try PushedProject(
            Checkout(root: folder.path), settings: settings, variables: variables, exposedPorts: exposedPorts)
    }

    func refusal(_ files: [String: String], isPreview: Bool = false) -> String {
        do { return "accepted \(try project(files, isPreview: isPreview).stack.name)" } catch { return "\(error)" }
    }
}
