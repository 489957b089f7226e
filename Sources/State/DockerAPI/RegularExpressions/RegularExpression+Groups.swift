extension RegularExpression {
    /// A way that the machine goes, with the places that it has marked; -1 where there is none.
    private typealias Way = (step: Int, marks: [Int])

    /// The text of the leftmost match and of each group in it, as in Go's `FindStringSubmatch`. Groups that take no part are empty.
    /// Nil without a match.
    public func groups(in text: String) -> [String]? {
        let scalars = Array(text.unicodeScalars)
        let characters = scalars.map(\.value)
        var last = 1
        for case .mark(let mark) in steps { last = max(last, mark) }
        var ways: [Way] = []
        var found: [Int]?
        for place in 0...characters.count {
            var known = Set(ways.map(\.step))
            if found == nil {
                // An earlier beginning is preferred.
                var marks = Array(repeating: -1, count: last + 1)
                marks[0] = place
                follow((0, marks), at: place, in: characters, &known, &ways)
            }
            var next: [Way] = []
            var reached: Set<Int> = []
            for way in ways {
                if case .match = steps[way.step] {
                    found = way.marks
                    found?[1] = place
                    // Those behind it are less preferred.
                    break
                }
                guard place < characters.count, case .take(let ranges) = steps[way.step],
                    ranges.contains(characters[place])
                else { continue }
                follow((way.step + 1, way.marks), at: place + 1, in: characters, &reached, &next)
            }
            ways = next
            if ways.isEmpty, found != nil { break }
        }
        return found.map { marks in
            stride(from: 0, to: marks.count, by: 2).map { mark in
                guard marks[mark] >= 0, marks[mark + 1] >= marks[mark] else { return "" }
                var part = String.UnicodeScalarView()
                part.append(contentsOf: scalars[marks[mark]..<marks[mark + 1]])
                return String(part)
            }
        }
    }

    /// Adds the steps that a way comes to without a further character, in the order in which they are preferred.
    private func follow(
        _ first: Way, at place: Int, in characters: [UInt32], _ known: inout Set<Int>, _ ways: inout [Way]
    ) {
        var open = [first]
        while let (step, marks) = open.popLast() {
            guard known.insert(step).inserted else { continue }
            switch steps[step] {
            case .take, .match: ways.append((step, marks))
            case .jump(let other): open.append((other, marks))
            case .split(let one, let other):
                open.append((other, marks))
                open.append((one, marks))
            case .mark(let mark):
                var marks = marks
                marks[mark] = place
                open.append((step + 1, marks))
            case .begin, .end, .boundary:
                if holds(step, at: place, in: characters) { open.append((step + 1, marks)) }
            }
        }
    }
}
