import Foundation
import PackagePlugin

/// Compiles a folder of files into its module: the dashboard's page, HAProxy's scripts, or the built-in templates.
/// It finds the inputs, and the script `embed` beside this file does the work.
@main
struct EmbedFiles: BuildToolPlugin {
    /// Where Debian has xterm.js. A package that is installed later is noticed at the next change of the list of source files.
    private static let xterm = ["/usr/share/nodejs/xterm/package.json", "/usr/share/javascript/xterm/xterm.js"]

    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let script = context.package.directoryURL.appending(path: "Plugins/EmbedFiles/embed")
        let isPage = target.name == "Dashboard"
        let isTemplates = target.name == "Stacks"
        let name = isPage ? "Page" : isTemplates ? "Templates" : "Scripts"
        let folder =
            isTemplates
            ? context.package.directoryURL.appending(path: "deploy/templates")
            : target.directoryURL.appending(path: name)
        let output = context.pluginWorkDirectoryURL.appending(path: "Embedded\(name).swift")
        let files = try FileManager.default.subpathsOfDirectory(atPath: folder.path).sorted()
            .map { folder.appending(path: $0) }
        let libraries = Self.xterm.filter { isPage && FileManager.default.fileExists(atPath: $0) }.map {
            URL(filePath: $0)
        }
        return [
            .buildCommand(
                displayName: "Embedding \(target.name)/\(name)", executable: script,
                arguments: [folder.path, output.path],
                inputFiles: [script] + files + libraries, outputFiles: [output])
        ]
    }
}
