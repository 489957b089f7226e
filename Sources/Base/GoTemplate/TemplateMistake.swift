/// A place in a template; both count from 1, columns in characters.
struct TemplatePlace: Sendable, Hashable {
    var line = 1
    var column = 1
}

/// A mistake in a template, and its place.
package struct TemplateMistake: Error, Equatable, CustomStringConvertible {
    var place: TemplatePlace
    var message: String

    package var description: String { "line \(place.line), column \(place.column): \(message)" }
}
