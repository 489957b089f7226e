import Compose
import Model
import Testing

@testable import Stacks

@Suite struct LostVariablesTests {
    /// A checkout of a project whose only service has these settings.
    private struct Checkout {
        var settings: String
        var environment: [String: String] = [:]
        var files: [String: String] = [:]

        func read(in directory: String) throws -> (specs: [ServiceSpec], inputs: ProjectInputs?) {
            let all = files.merging(["compose.yaml": "services: {web: {image: web, \(settings)}}"]) { $1 }
            let sources = ProjectSources(folder: directory) { [environment] name in
                environment[name]
            } read: { path, _ in
                all[String(path.dropFirst(directory.count + 1))].map { Array($0.utf8) }
            }
            let project = try Project(Project.Request(files: [], name: "shop"), from: sources)
            return (try Stack("shop", of: project, from: sources).services.map(\.spec), project.inputs)
        }
    }

    private func lost(from earlier: Checkout, to later: Checkout, keepsInputs: Bool = true) throws -> [String] {
        let (before, after) = (try earlier.read(in: "/laptop"), try later.read(in: "/runner"))
        return LostVariables(
            running: before.specs, defined: after.specs, previous: keepsInputs ? before.inputs : nil,
            current: after.inputs
        ).names
    }

    @Test(arguments: [
        "environment: {KEY: '${KEY}'}", "environment: [KEY]", "environment: {URL: 'db://u:${KEY}@db'}",
        "environment: {KEY: '${KEY:-insecure}'}", "command: 'serve ${KEY}'",
    ])
    func unsetOrEmptyVariableIsLostAndAChangedOneIsNot(_ settings: String) throws {
        let laptop = Checkout(settings: settings, files: [".env": "KEY=1"])
        #expect(try lost(from: laptop, to: Checkout(settings: settings)) == ["KEY"])
        #expect(try lost(from: laptop, to: Checkout(settings: settings, environment: ["KEY": ""])) == ["KEY"])
        #expect(try lost(from: laptop, to: Checkout(settings: settings, environment: ["KEY": "2"])) == [])
    }

    @Test func variablesOfAnOptionalFileAreLostWithTheFile() throws {
        let settings = "env_file: [{path: app.env, required: false}]"
        let laptop = Checkout(settings: settings, files: ["app.env": "A=1\nB=2\nC="])
        #expect(try lost(from: laptop, to: Checkout(settings: settings)) == ["A", "B"])
        #expect(try lost(from: laptop, to: Checkout(settings: settings, files: ["app.env": "A="])) == ["A"])
    }

    @Test func variableThatWasDeletedFromTheFilesOrNeverHadAValueIsNotLost() throws {
        let laptop = Checkout(settings: "environment: {A: '${A}', B: '${B}'}", environment: ["A": "1", "HOME": "/h"])
        #expect(try lost(from: laptop, to: Checkout(settings: "environment: {B: '${B}', C: '${C}'}")) == [])
    }

    @Test(arguments: ["environment: {KEY: '${KEY}'}", "environment: [KEY]"])
    func stackOfAnEarlierVersionIsComparedByItsServices(_ settings: String) throws {
        let laptop = Checkout(settings: settings, environment: ["KEY": "1"])
        #expect(try lost(from: laptop, to: Checkout(settings: settings), keepsInputs: false) == ["KEY"])
    }
}
