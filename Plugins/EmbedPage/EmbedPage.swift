import Foundation
import PackagePlugin

/// Compiles the dashboard's page into its module. It finds the inputs, and the script `embed` beside this file does the work.
@main
struct EmbedPage: BuildToolPlugin {
    /// Where Debian has xterm.js. A package that is installed later is noticed at the next change of the list of source files.
    private static let xterm = ["/usr/share/nodejs/xterm/package.json", "/usr/share/javascript/xterm/xterm.js"]

    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let script = context.package.directoryURL.appending(path: "Plugins/EmbedPage/embed")
        let page = target.directoryURL.appending(path: "Page")
        let output = context.pluginWorkDirectoryURL.appending(path: "EmbeddedPage.swift")
        let files = try FileManager.default.subpathsOfDirectory(atPath: page.path).sorted()
            .map { page.appending(path: $0) }
        let libraries = Self.xterm.filter(FileManager.default.fileExists).map { URL(filePath: $0) }
        return [
            .buildCommand(
                displayName: "Embedding the dashboard's page", executable: script, arguments: [page.path, output.path],
                inputFiles: [script] + files + libraries, outputFiles: [output])
        ]
    }
}
