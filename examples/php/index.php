<?php
// Enrols a student in a course with three seats. Two requests can both count the last seat as free, unless FIXED=yes locks the course.
$database = new PDO('mysql:host=localhost;dbname=school', 'school', 'example');
$lock = getenv('FIXED') === 'yes' ? 'FOR UPDATE' : '';

$database->beginTransaction();
$seats = $database->query("SELECT seats FROM courses WHERE id = 1 $lock")->fetchColumn();
$taken = $database->query('SELECT COUNT(*) FROM enrolments WHERE course = 1')->fetchColumn();
if ($taken < $seats) {
    $database->prepare('INSERT INTO enrolments (course, student) VALUES (1, ?)')->execute([$_POST['student']]);
}
$database->commit();
http_response_code($taken < $seats ? 201 : 409);
